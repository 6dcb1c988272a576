// npm run generate: rewrites the alert rules and the reference pages.
import { writeFileSync } from 'node:fs';
import { generatedFiles } from './files.ts';

for (const [path, render] of Object.entries(generatedFiles))
  writeFileSync(path, render());
