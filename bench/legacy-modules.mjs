/**
 * Loads the internal modules of a release up to 0.6.0, and returns them in the form that
 * simulated-exporter.mjs uses. `load` imports a path relative to its dist/exporter.
 */
export async function loadLegacyModules(load) {
  const { Cluster } = await load('cluster/cluster.js');
  const { createApp } = await load('web/app.js');
  const { answersIn } = await load('pacemaker/answers.js');
  const { Pacemaker } = await load('pacemaker/pacemaker.js');
  const { createDemo, nodeKeys, setLink } = await load('demo/demo.js');
  return {
    createDemoCorosync: createDemo,
    buildDemoNodeCmapKeys: nodeKeys,
    setSimulatedLinkState: setLink,
    ...(await load('web/server.js')),
    createPacemakerReader: (directory) => new Pacemaker(answersIn(directory)),
    createClusterMonitor: (corosync, sources) =>
      new Cluster({ corosync, sources, join: true }),
    createExpressApp: (monitor, { port, ...options }) =>
      createApp(monitor, port, options),
  };
}
