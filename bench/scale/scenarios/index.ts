import type { ScaleScenario } from '../scenario.ts';
import { commandsScenarios } from './commands.ts';
import { drbdScenarios } from './drbd.ts';
import { failedResourcesScenario } from './failed-resources.ts';
import { fencingsScenario } from './fencings.ts';
import { historyScenarios } from './history.ts';
import { limitScenarios } from './limits.ts';
import { memoryScenarios } from './memory.ts';
import { pacemakerScenarios } from './pacemaker.ts';
import { proxmoxScenarios } from './proxmox.ts';
import { responsivenessScenarios } from './responsiveness.ts';

/** All scenarios of `npm run bench -- scale`. */
export const scaleScenarios: readonly ScaleScenario[] = [
  ...pacemakerScenarios,
  ...proxmoxScenarios,
  ...drbdScenarios,
  ...historyScenarios,
  ...responsivenessScenarios,
  failedResourcesScenario,
  fencingsScenario,
  ...commandsScenarios,
  ...memoryScenarios,
  ...limitScenarios,
];
