import { CheckList } from '../../../model/check-finder.ts';
import { createProblem } from '../../../model/problem.ts';
import { CorosyncExporterEmptySelection } from '../../common-checks.ts';
import type { PacemakerCheckInputs } from './inputs.ts';

/** The check of the setting `pacemaker.attributes`. */
export const attributeSelectionChecks = new CheckList<PacemakerCheckInputs>();

/** Fails when `pacemaker.attributes` selects no node attribute and no cluster option. */
export const PacemakerAttributeSelectionEmpty = attributeSelectionChecks.define({
  ...CorosyncExporterEmptySelection,
  needs: ['attributeSelection', 'status'],
  *find({ status }, check) {
    if (status.attributes.length > 0 || status.clusterAttributes?.length) return;
    yield createProblem(
      check,
      { setting: 'pacemaker.attributes' },
      {
        cause: 'the regular expression matches no name',
        command: 'crm_mon --one-shot --show-node-attributes',
      },
    );
  },
});
