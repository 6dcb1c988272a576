/** Returns the value of each `ha_cluster_*` series, with sorted labels. Durations become 0. */
export function parseHaClusterSeries(text: string): Record<string, number> {
  const samples = text.matchAll(/^ha_cluster_(\w+)(?:\{(.*)\})? (\S+)$/gm);
  return Object.fromEntries(
    Array.from(samples, ([, name, labels = '', value = '']) => {
      const pairs = labels.match(/\w+="(?:[^"\\]|\\.)*"/g)?.sort();
      return [
        pairs ? `${name}{${pairs}}` : name,
        name === 'scrape_duration_seconds'
          ? 0
          : Number(value.replace('Inf', 'Infinity')),
      ];
    }),
  );
}
