import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RequestHandler } from 'express';
import { PACKAGE_DIRECTORY } from '../util/version.ts';

/** The pages of the manual that scripts/build-docs.mjs converts. */
export const SERVED_DOCS = ['alerts', 'runbooks'] as const;

/** Serves a page of the manual, so that the status page's links work without the internet. */
export const createDocsHandler =
  (page: (typeof SERVED_DOCS)[number]): RequestHandler =>
  async (_, response) => {
    const body = await readFile(join(PACKAGE_DIRECTORY, 'dist/docs', `${page}.html`));
    response
      .append(
        'Content-Security-Policy',
        "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'",
      )
      .type('html')
      .send(body);
  };
