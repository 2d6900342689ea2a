import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser, BrowserContextOptions, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished } from 'vitest';
import { tempDirectory } from '../helpers/disk/temp.js';
import { describeInBrowser, startBrowser } from './browser.js';

export const PHONE = { viewport: { width: 390, height: 800 }, hasTouch: true };

const DESKTOP = { width: 1280, height: 720 };

interface Tab {
  readonly page: Page;
  readonly complaints: string[];
}

let browser: Browser;
const tabs = new Map<string, Tab>();

/** Defines a suite whose tests call `open`, and share one browser. */
export function describePages(what: string, tests: () => void): void {
  describeInBrowser(what, () => {
    beforeAll(async () => {
      tabs.clear();
      browser = await startBrowser();
    });
    afterAll(() => browser.close());
    tests();
  });
}

export interface PageOptions extends BrowserContextOptions {
  /** The URL fragment, with its `#`. */
  readonly hash?: string;
}

/** Opens a report from a file. The test fails on a console message, an error, a dialog or a request. */
export async function open(html: string, options: PageOptions = {}): Promise<Page> {
  const { hash = '', viewport, colorScheme = 'light', ...context } = options;
  const path = join(tempDirectory(), 'report.html');
  writeFileSync(path, html);
  const { page, complaints } = await tabFor(context);
  onTestFinished(() => expect(complaints.splice(0)).toEqual([]));
  await page.setViewportSize(viewport ?? DESKTOP);
  await page.emulateMedia({ media: null, colorScheme });
  await page.goto(pathToFileURL(path).href + hash);
  if (context.javaScriptEnabled !== false) await page.waitForSelector('.live .grid');
  return page;
}

/** Reuses a tab with the same options, because a new one starts a process. */
async function tabFor(options: BrowserContextOptions): Promise<Tab> {
  const key = JSON.stringify(options);
  const known = tabs.get(key);
  if (known) return known;
  const page = await browser.newPage(options);
  const complaints: string[] = [];
  page.on('console', (message) => complaints.push(message.text()));
  page.on('pageerror', (error) => complaints.push(error.message));
  page.on('dialog', (dialog) => void dialog.dismiss().then(() => complaints.push('a dialog')));
  page.on('request', (request) => {
    const url = request.url();
    if (!/^file:.*\/report\.html$/u.test(url)) complaints.push(`asked for ${url}`);
  });
  tabs.set(key, { page, complaints });
  return { page, complaints };
}

export async function press(page: Page, ...keys: string[]): Promise<void> {
  for (const key of keys) await page.keyboard.press(key);
}

/** The names of the rendered rows. */
export function segmentNames(page: Page): Promise<string[]> {
  return page.getByRole('grid').locator('[role=rowheader]').allInnerTexts();
}

/** @param node the node's position, starting at 1. */
export function copyCell(page: Page, segment: string, node: number): Locator {
  return page
    .locator('.grid [role=row]', { has: page.getByTitle(segment, { exact: true }) })
    .locator(`[aria-colindex="${3 + node}"]`);
}

/** Whether the element's left, top and right are in the window, and nothing covers them. */
export function isInView(element: Locator): Promise<boolean> {
  return element.evaluate((self) => {
    const { left, right, top } = self.getBoundingClientRect();
    return [left + 3, right - 3].every((x) => self.contains(document.elementFromPoint(x, top + 8)));
  });
}

/** Finds a segment and opens its panel, as a reader does. */
export async function openSegment(page: Page, segment: string): Promise<Locator> {
  await page.getByLabel('Find').fill(segment);
  await page.locator('.grid').getByTitle(segment, { exact: true }).click();
  return page.locator('.panel');
}
