import { cpSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type Axe from 'axe-core';
import { expect, test } from 'vitest';
import { pageFile } from '../../src/output/html/page-file.js';
import { malachi } from '../helpers/cli/cli.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { makeReport, type MadeReport } from '../helpers/clusters/report-data.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { describePages, open, press } from './pages.js';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const SMALL = { segments: 60, nodes: 3, findingEvery: 10 };

declare global {
  interface Window {
    readonly axe: typeof Axe;
  }
}

function htmlOf({ overview, blocks }: MadeReport): string {
  return [...pageFile(overview, blocks)].join('');
}

const small = (): string => htmlOf(makeReport(SMALL));

describePages('the HTML report', () => {
  test('lists findings by severity and makes no network requests', async () => {
    const page = await open(small());
    expect(await page.locator('h1').innerText()).toContain('6 of 60 segments need attention');
    const names = page.locator('.grid [role=rowheader]');
    expect(await names.allInnerTexts()).toEqual(
      [7, 37, 17, 47, 27, 57].map((seq) => `orders-r0-s${seq}`),
    );
  });

  test('distinguishes one lost record from the intact records after it', async () => {
    const home = tempDirectory();
    cpSync(join(fixtures, 'incident'), home, { recursive: true });
    for (const node of ['n1', 'n3']) {
      cpSync(join(home, 'n2/orders-r0-s4'), join(home, node, 'orders-r0-s4'), { recursive: true });
    }
    malachi(['report', '.', '--metadata', 'metadata.json', '--out', 'report.html'], { cwd: home });
    const page = await open(readFileSync(join(home, 'report.html'), 'utf8'));
    expect(await page.locator('.losses').innerText()).toContain(
      'orders-r0-s4: offset 131 is not intact',
    );
    await page.locator('.grid').getByText('1 unrecoverable').click();
    await page.waitForSelector('.track .lost');
    const parts = await page
      .locator('.bars li:first-child .track > span')
      .evaluateAll((spans) => spans.map(({ className, style }) => `${className} ${style.width}`));
    expect(parts).toEqual(['seal 100%', 'readable 44%', 'behind 52%', 'lost 4%']);
  });

  test('shows findings and steps without JavaScript', async () => {
    const page = await open(small(), { javaScriptEnabled: false });
    expect(await page.locator('.findings tbody tr').count()).toBe(8);
    expect(await page.locator('.findings tbody tr').first().innerText()).toMatch(
      /orders-r0-s7\s.*lost/u,
    );
    expect(await page.locator('pre').first().innerText()).toMatch(
      /^malachi repair --node .* --apply$/u,
    );
  });

  test('supports keyboard navigation and deep links to a copy', async () => {
    const page = await open(small());
    await page.locator('.grid [tabindex="0"]').focus();
    await press(page, 'ArrowDown', 'ArrowDown', 'End', 'ArrowLeft', 'Enter');
    expect(await page.locator('.panel h3').innerText()).toBe('orders-r0-s17');
    expect(decodeURIComponent(new URL(page.url()).hash)).toBe('#orders-r0-s17/malachi@n2');
    expect(await page.locator('.panel details[open]').innerText()).toContain('short');
    await page.keyboard.press('Escape');
    expect(await page.locator('.panel').count()).toBe(0);
    expect(await page.locator(':focus').getAttribute('aria-colindex')).toBe('5');

    const linked = await open(small(), { hash: '#orders-r0-s7/malachi%40n2' });
    await linked.waitForSelector('.panel .hex');
    expect(
      await linked.locator('.panel details[open] .map-cells').first().getAttribute('aria-label'),
    ).toMatch(/300 bytes corrupt/u);
  });

  test('filters by name, state and node', async () => {
    const page = await open(small());
    const shown = page.locator('.filters output');
    await page.getByLabel('Show').selectOption('all');
    expect(await shown.innerText()).toBe('60 of 60');
    await page.getByLabel('Find').fill('s1');
    expect(await shown.innerText()).toBe('11 of 60');
    await page.getByLabel('Problem on node').selectOption('malachi@n2');
    expect(await shown.innerText()).toBe('1 of 60');
    await page.getByLabel('Find').fill('nothing such');
    expect(await shown.innerText()).toBe('0 of 60');
  });

  test('escapes markup and control characters in names', async () => {
    const hostile = '</script><img src=x onerror=alert(1)><style>*{}</style>\u202e"\'&\u0007';
    const made = makeReport({ ...SMALL, odd: hostile });
    const page = await open(htmlOf(made));
    expect(await page.locator('img').count()).toBe(0);
    const text = await page.locator('.grid [role=rowheader]').first().innerText();
    expect(text).toBe(hostile.replace('\u202e', '\\u202e').replace('\u0007', '\\u0007'));
  });

  test.each(['light', 'dark'] as const)('has no axe violations in %s mode', async (colorScheme) => {
    // The page's content security policy would block the axe script.
    const page = await open(small(), {
      hash: '#orders-r0-s7/malachi%40n2',
      colorScheme,
      bypassCSP: true,
    });
    await page.waitForSelector('.panel .hex');
    await page.addScriptTag({ content: axe });
    const found = await page.evaluate(async () => {
      const { violations } = await window.axe.run();
      return violations.map(({ id, impact, nodes }) => `${impact} ${id}: ${nodes[0]?.html}`);
    });
    expect(found).toEqual([]);
  });

  test('keeps the file and the DOM small with 100,000 segments', async () => {
    const html = htmlOf(makeReport({ segments: 100_000, nodes: 3, findingEvery: 100 }));
    expect(Buffer.byteLength(html)).toBeLessThan(3_000_000);
    const page = await open(html);
    await page.getByLabel('Show').selectOption('all');
    const grid = page.locator('.grid');
    expect(await grid.getAttribute('aria-rowcount')).toBe('100001');
    await grid.evaluate((element) => element.scrollTo({ top: 80_000 * 32 }));
    await page.waitForSelector('[aria-rowindex="80010"]');
    expect(await page.evaluate(() => document.querySelectorAll('*').length)).toBeLessThan(20_000);
  });
});
