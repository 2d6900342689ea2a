import { inflateSync } from 'node:zlib';
import type { Locator } from 'playwright-core';
import { expect, test } from 'vitest';
import { LONG_TOPIC, mixedReport, NODE_NAMES, reportOf, writeCluster } from './clusters.js';
import { copyCell, describePages, isInView, open } from './pages.js';

function reportWithLoss(): string {
  const copies = { n1: 'corrupt', n2: 'corrupt' } as const;
  return reportOf(writeCluster(['n1', 'n2'], [{ topic: 'orders', segment: 0, copies }]));
}

function truncatedTexts(elements: Locator): Promise<string[]> {
  return elements.evaluateAll((all) =>
    all.filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.textContent),
  );
}

/** The end of a row's name that fits into its cell. */
function visibleName(name: Locator): Promise<string> {
  return name.evaluate((element) => {
    const text = element.firstChild as Text;
    const cell = (element.parentElement as Element).getBoundingClientRect();
    const range = new Range();
    const fits = (_: string, at: number): boolean => {
      range.setStart(text, at);
      range.setEnd(text, at + 1);
      const { left, right } = range.getBoundingClientRect();
      return left >= cell.left && right <= cell.right;
    };
    return [...text.data].filter(fits).join('');
  });
}

/** The colours with which a PDF fills rectangles, as `rgb(r, g, b)`. */
function filledColours(pdf: Buffer): string[] {
  const streams = [
    ...pdf.toString('latin1').matchAll(/FlateDecode[^>]*>>\s*stream\n(.*?)\nendstream/gsu),
  ];
  return streams
    .map(([, data = '']) => inflateSync(Buffer.from(data, 'latin1')).toString('latin1'))
    .flatMap((text) => [...text.matchAll(/(\S+) (\S+) (\S+) rg\n(?:.* gs\n)?.* re\nf\n/gu)])
    .map(
      (match) =>
        `rgb(${match
          .slice(1)
          .map((part) => Math.round(Number(part) * 255))
          .join(', ')})`,
    );
}

describePages('the layout of the HTML report', () => {
  test.each([
    ['three', NODE_NAMES.three],
    ['five', [1, 2, 3, 4, 5].map((n) => `malachi${n}`)],
    ['seven', [0, 1, 2, 3, 4, 5, 6].map((n) => `malachi-${n}`)],
  ] as const)('tells %s nodes and long topics apart at every width', async (nodes, labels) => {
    const page = await open(mixedReport(nodes));
    const headers = page.locator('.grid [role=columnheader][title]');
    expect(await headers.allInnerTexts()).toEqual(labels);
    expect(await headers.evaluateAll((all) => all.map((one) => one.getAttribute('title')))).toEqual(
      NODE_NAMES[nodes],
    );
    await page.getByLabel('Topic').selectOption(LONG_TOPIC);
    for (const width of [390, 1280, 1920]) {
      await page.setViewportSize({ width, height: 800 });
      expect(await truncatedTexts(page.locator('[role=columnheader], [role=gridcell]'))).toEqual(
        [],
      );
      expect(await visibleName(page.getByTitle(`${LONG_TOPIC}-r0-s14`))).toMatch(
        /ched\.v2-r0-s14$/u,
      );
      expect(await truncatedTexts(page.locator('#matrix'))).toEqual([]);
    }
  });

  test('makes room for the number of lost records', async () => {
    const page = await open(reportWithLoss());
    expect(await page.locator('.grid').innerText()).toContain('1 unrecoverable');
    expect(await truncatedTexts(page.locator('[role=gridcell]'))).toEqual([]);
  });

  test('pins the names, and keeps the clicked cell in view beside the panel', async () => {
    const page = await open(mixedReport('seven'));
    for (const [segment, node] of [
      ['Orders-r0-s8', 3],
      ['Orders-r0-s20', 7],
      ['Orders-r0-s14', 2],
    ] as const) {
      const cell = copyCell(page, segment, node);
      await cell.click();
      await page.waitForSelector('.panel .hex');
      expect(await isInView(cell), segment).toBe(true);
      expect(await isInView(page.getByTitle(segment, { exact: true })), segment).toBe(true);
      expect(await isInView(page.locator('.panel h3')), segment).toBe(true);
      expect(await truncatedTexts(page.locator('.panel, .bars .name'))).toEqual([]);
      await page.getByRole('button', { name: 'Close' }).click();
      await page.waitForURL(({ hash }) => hash === '');
    }
  });

  test('prints legible states, bars and maps without backgrounds', async () => {
    const page = await open(reportWithLoss(), { hash: '#orders-r0-s0', colorScheme: 'dark' });
    await page.waitForSelector('.panel .map-cells');
    await page.emulateMedia({ media: 'print' });
    const colours = (selector: string, property: 'color' | 'backgroundColor') =>
      page
        .locator(selector)
        .evaluateAll((all, key) => all.map((one) => getComputedStyle(one)[key]), property);

    expect(await page.locator('.panel .mark.tone-lost').count()).toBe(1);
    const isPale = (colour: string): boolean => Number(colour.match(/\d+/gu)?.[1]) > 128;
    expect((await colours('.mark, .sign, h1', 'color')).filter(isPale)).toEqual([]);

    const drawn = await colours(
      '.track .readable, .track .lost, .map-cells .intact',
      'backgroundColor',
    );
    expect(new Set(drawn).size).toBe(2);
    const pdf = await page.pdf({ format: 'A4', printBackground: false });
    expect(filledColours(pdf)).toEqual(expect.arrayContaining(drawn));
  });
});
