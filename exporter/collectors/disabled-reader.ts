import { UNKNOWN_COMPONENT } from '../model/component.ts';
import type { Collector, ComponentStatusReader } from './collector.ts';

/**
 * Creates the reader of a collector that the operator has disabled. It reads no status, but
 * still finds out whether the component runs, because only an absent one permits a reboot.
 */
export const createDisabledReader = ({
  name,
  detectComponent,
}: Collector): ComponentStatusReader => ({
  name,
  report: (corosync) => ({
    state: { [name]: detectComponent?.(corosync) ?? UNKNOWN_COMPONENT },
  }),
});
