/**
 * Removes the agents' messages from a file of pacemaker-status, so that no later step can show one.
 * crm_mon has them in attributes of their own, and the simulation in the `detail` of a refused probe.
 */
export const removeExitReasonsFromXml = (xml: string): string =>
  xml
    .replace(/\sexit-?reason="[^"]+"/g, '')
    // No attribute value has an unescaped "<".
    .replace(/<(?:reason|also)\s[^<]*/g, (element) =>
      element.includes('kind="refused"')
        ? element.replace(/\sdetail="[^"]*"/, '')
        : element,
    );
