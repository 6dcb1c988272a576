// @module-tag soak/releases

import { expect, test } from 'vitest';
import { Lab } from '../../lab/lab.ts';
import { collectOutput, PIPED_SPAWN_OPTIONS } from '../../lab/processes.ts';
import { getReleasedFilePath, PAST_RELEASES } from '../../support/releases.ts';
import { RebootableNodes } from './rebootable-nodes.ts';

const TIMEOUT_MS = 900_000;

test.each(PAST_RELEASES)(
  'the unchanged playbook of %s reboots all nodes in turn',
  async (release) => {
    const playbook = getReleasedFilePath(release, 'update-cluster.yml');
    const lab = await Lab.up({ nodes: 3 });
    try {
      const nodes = await RebootableNodes.start(lab);
      const names = lab.nodes.map(({ name }) => name);
      // The nodes share the packages of this machine.
      const args = [`--inventory=${names.join()},`, '--skip-tags=packages', playbook];
      const env = { ...process.env, ...nodes.ansibleEnvironment };
      const { code, stdout } = await collectOutput(
        lab.spawnOutside('ansible-playbook', args, { ...PIPED_SPAWN_OPTIONS, env }),
        TIMEOUT_MS,
      );
      expect(code, stdout).toBe(0);
      expect(nodes.reboots).toEqual(names);
    } finally {
      await lab.down();
    }
  },
  TIMEOUT_MS,
);
