import { CheckList } from '../../../model/check-finder.ts';
import { createProblem } from '../../../model/problem.ts';
import { CorosyncExporterEmptySelection } from '../../common-checks.ts';
import type { CorosyncCheckInputs } from './inputs.ts';

/** The check of the setting `collector.stats`. */
export const statsSelectionChecks = new CheckList<CorosyncCheckInputs>();

/** Fails when `collector.stats` selects no key of the stats map. */
export const CorosyncStatsSelectionEmpty = statsSelectionChecks.define({
  ...CorosyncExporterEmptySelection,
  needs: [],
  uses: ['stats'],
  *find({ stats }, check) {
    if (stats === undefined || Object.keys(stats).length > 0) return;
    yield createProblem(
      check,
      { setting: 'collector.stats' },
      {
        cause: 'the regular expression matches no name',
        command: 'corosync-cmapctl -m stats',
      },
    );
  },
});
