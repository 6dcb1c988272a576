import type { ScaleScenario } from '../scenario.ts';
import { drbdScenarios } from './drbd.ts';
import { failedResourcesScenario } from './failed-resources.ts';
import { historyScenarios } from './history.ts';
import { pacemakerScenarios } from './pacemaker.ts';
import { proxmoxScenarios } from './proxmox.ts';
import { responsivenessScenarios } from './responsiveness.ts';

/** All scenarios of `npm run bench -- --scale`. */
export const scaleScenarios: readonly ScaleScenario[] = [
  ...pacemakerScenarios,
  ...proxmoxScenarios,
  ...drbdScenarios,
  ...historyScenarios,
  ...responsivenessScenarios,
  failedResourcesScenario,
];
