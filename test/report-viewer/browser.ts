import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { chromium, type Browser } from 'playwright-core';
import { describe } from 'vitest';

const NAMES = ['chromium', 'chromium-browser', 'google-chrome'];

/** Disables the browser's background network traffic. */
const FLAGS = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

/** The path in `CHROMIUM`, or a browser found on `PATH`. */
const BROWSER = process.env['CHROMIUM'] ?? installed();

/** A missing browser fails the tests in CI and skips them elsewhere. */
const IS_SKIPPED = BROWSER === undefined && process.env['EXPECT_BROWSER'] === undefined;

/** Defines a suite that needs a browser, and warns if the suite is skipped. */
export function describeInBrowser(what: string, tests: () => void): void {
  const why = 'skipped: no browser; install chromium or set CHROMIUM';
  describe.skipIf(IS_SKIPPED)(IS_SKIPPED ? `${what} (${why})` : what, tests);
  if (IS_SKIPPED) console.warn(`${what}: ${why}`);
}

export function startBrowser(): Promise<Browser> {
  if (BROWSER === undefined) {
    throw new Error('expected a browser: install chromium or set CHROMIUM');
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
