import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser, Locator } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { malachi } from '../helpers/cli/cli.js';
import { BAD_PAYLOAD, clusterWithDamage, type Layout } from '../helpers/clusters/damage-cases.js';
import { describeInBrowser, startBrowser } from './browser.js';

/** The size of each of the first frames of the damaged file. */
const FRAME_BYTES = 47;
const BAD_CHECKSUM = { step: 'flip', at: { frame: 1, part: 'crc' } };
const TORN_WRITE = { step: 'torn', record: { value: 'lost' }, size: 25 };
const LONGER_LENGTH = { step: 'flip', at: { frame: 1, part: 'length', plus: 2 }, bit: 2 };
let browser: Browser;

interface View {
  readonly layout?: Layout;
  readonly segment?: string;
  readonly flags?: readonly string[];
  readonly width?: number;
}

/** Opens the damaged copy in a report, and returns the entry of its damaged file. */
async function openFile(step: object, view: View = {}): Promise<Locator> {
  const { layout = {}, segment = 'case0-r0-s0', flags = [], width = 1280 } = view;
  const cwd = clusterWithDamage([[step]], layout);
  malachi(['report', '.', '--metadata', 'metadata.json', '--out', 'r.html', ...flags], { cwd });
  const page = await browser.newPage({ viewport: { width, height: 800 } });
  await page.goto(`${pathToFileURL(join(cwd, 'r.html')).href}#${segment}/malachi%40n2`);
  const file = page
    .locator('.panel details[open]', { hasText: 'malachi@n2' })
    .first()
    .locator('.file');
  await file.last().waitFor();
  return file.last();
}

async function markedBytes(file: Locator): Promise<string[]> {
  return (await file.locator('.digits mark').allInnerTexts()).join(' ').split(' ');
}

describeInBrowser('the log files in the details panel', () => {
  beforeAll(async () => {
    browser = await startBrowser();
  });
  afterAll(() => browser.close());

  test.each([
    ['before 0.26', {}, /rot, 4 records.*Corruption starts at byte 188: .*inconsistent lengths/su],
    ['since 0.26', { isCurrent: true }, /unreadable frame, .*At byte 188: .*cannot be decoded/su],
  ])('shows the position and reason of a bad payload %s', async (_, layout, facts) => {
    const text = await (await openFile(BAD_PAYLOAD, { layout })).innerText();
    expect(text).toMatch(facts);
    expect(text).not.toContain('clean');
  });

  test('maps the torn tail of a healthy segment, and does not call it corrupt', async () => {
    const layout = { preallocBytes: 4096 };
    const file = await openFile(TORN_WRITE, { layout, segment: 'case0-r0-s1' });
    expect(await file.innerText()).toContain('The torn tail starts at byte 576');
    expect(await file.innerText()).not.toMatch(/corrupt/iu);
    expect(await file.locator('.map-cells .torn').count()).toBeGreaterThan(0);
    // The blank space after the torn write is not highlighted.
    expect(await markedBytes(file)).toHaveLength(TORN_WRITE.size);
  });

  test('calls a torn tail corruption if intact records follow it', async () => {
    const file = await openFile(LONGER_LENGTH, { layout: { preallocBytes: 4096 } });
    expect(await file.innerText()).toMatch(/torn, 1 record.*Corruption starts at byte 47/su);
  });

  test.each([1280, 1000, 390])('shows the text column of a dump at %i pixels', async (width) => {
    const file = await openFile(BAD_CHECKSUM, { flags: ['--with-records'], width });
    const sizes = await file.locator('.hex').evaluate((dump) => ({
      hidden: dump.scrollWidth - dump.clientWidth,
      right: dump.getBoundingClientRect().right,
    }));
    expect(sizes.hidden).toBe(0);
    expect(sizes.right).toBeLessThanOrEqual(width);
    expect((await file.locator('.characters').allInnerTexts()).join('')).toContain('SECRET 8');
  });

  test('highlights the corrupt record, but not the recoverable records after it', async () => {
    const file = await openFile(BAD_CHECKSUM, { flags: ['--with-records'] });
    expect(await markedBytes(file)).toHaveLength(FRAME_BYTES);
    const text = (await file.locator('.characters mark').allInnerTexts()).join('');
    expect(text.match(/SECRET \d+/gu)).toEqual(['SECRET 7']);
  });
});
