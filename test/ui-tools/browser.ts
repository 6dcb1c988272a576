import puppeteer, { type Browser } from 'puppeteer-core';

export type { Browser, Page } from 'puppeteer-core';

/** A name of 127.0.0.1 that the browser treats like any other host without TLS. */
export const INSECURE_HOST = 'node1.test';

/** Starts Debian's Chromium. The system tests run as root, for whom it has no sandbox. */
export const launchBrowser = (): Promise<Browser> =>
  puppeteer.launch({
    executablePath: '/usr/bin/chromium',
    args: [
      '--no-sandbox',
      '--disable-gpu',
      '--disable-background-networking',
      '--no-proxy-server',
      `--host-resolver-rules=MAP ${INSECURE_HOST} 127.0.0.1`,
    ],
  });
