import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { chromium, type Browser } from 'playwright-core';
import { describe } from 'vitest';

const NAMES = ['chromium', 'chromium-browser', 'google-chrome'];

/** Such a browser asks nothing of the network on its own. */
const FLAGS = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

/** What `CHROMIUM` names, or a browser that is installed. */
const BROWSER = process.env['CHROMIUM'] ?? installed();

/** In CI a browser that is missing fails the tests that need it; elsewhere they are left out. */
const IS_LEFT_OUT = BROWSER === undefined && process.env['EXPECT_BROWSER'] === undefined;

/** Describes tests that need a browser, and says so where there is none. */
export function describeInBrowser(what: string, tests: () => void): void {
  const why = 'left out: no browser; install chromium, or name one in CHROMIUM';
  describe.skipIf(IS_LEFT_OUT)(IS_LEFT_OUT ? `${what} (${why})` : what, tests);
  if (IS_LEFT_OUT) console.warn(`${what}: ${why}`);
}

/** Starts the browser. */
export function startBrowser(): Promise<Browser> {
  if (BROWSER === undefined) {
    throw new Error('expected a browser: install chromium, or name one in CHROMIUM');
  }
  return chromium.launch({ executablePath: BROWSER, args: FLAGS });
}

function installed(): string | undefined {
  const places = (process.env['PATH'] ?? '').split(delimiter);
  return NAMES.flatMap((name) => places.map((place) => join(place, name))).find(isProgram);
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
