import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RequestHandler } from 'express';
import { PACKAGE_DIRECTORY } from '../util/version.ts';
import { sendCompressible } from './compression.ts';

/** The pages of the manual that scripts/build-docs.mjs converts. */
export const SERVED_DOCS = ['alerts', 'metrics', 'runbooks'] as const;

/** Serves a page of the manual, so that links to it work without the internet. */
export function createDocsHandler(page: (typeof SERVED_DOCS)[number]): RequestHandler {
  // All clients share one buffer, because each keeps it for as long as it does not read.
  let body: Promise<Buffer> | undefined;
  return async ({ path }, response) => {
    // The page's links are relative, and would point to the wrong directory.
    if (path.endsWith('/')) return response.redirect(301, `../${page}`);
    body ??= readFile(join(PACKAGE_DIRECTORY, 'dist/docs', `${page}.html`)).catch(
      (error: unknown) => {
        body = undefined;
        throw error;
      },
    );
    const content = await body;
    response
      .append(
        'Content-Security-Policy',
        "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'",
      )
      .type('html');
    sendCompressible(response, content);
  };
}
