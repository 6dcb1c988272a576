import { createCheckDefiners } from '../../../model/check-finder.ts';
import type { PacemakerCheckInputs } from '../check-inputs.ts';

/** The functions that declare a Pacemaker check. */
export const { defineCheck, defineCheckVariants } =
  createCheckDefiners<PacemakerCheckInputs>();
