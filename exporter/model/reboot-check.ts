/** The directory with the operator's own reboot checks. */
export const OWN_CHECKS_DIRECTORY = '/etc/corosync-exporter/reboot-checks';

/** A resource, and the IDs of what contains it. */
interface ResourceNames {
  readonly id: string;
  readonly group?: string | undefined;
  readonly clone?: string | undefined;
  readonly bundle?: string | undefined;
}

/** Finds the file that is named after a resource, or else after its group, clone or bundle. */
export const findOwnCheck = (
  { id, group, clone, bundle }: ResourceNames,
  files: readonly string[],
): string | undefined =>
  [id, group, clone, bundle].find((name) => name !== undefined && files.includes(name));

/** Says what is not proven without the answer of a resource's check. */
export const describeUnchecked = (resource: string, node: string): string =>
  `whether ${resource} keeps its data and accepts writes without ${node}`;
