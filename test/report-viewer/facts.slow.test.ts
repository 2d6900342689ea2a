/* What the reader of a report sees of the diagnosis, on a screen and on paper. */
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { malachi } from '../helpers/cli/cli.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { unpackArchive } from '../helpers/disk/packed-volumes.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { mixedReport, reportOf, writeCluster } from './clusters.js';
import { copyCell, describePages, open, PHONE } from './pages.js';

/** The printable area of an A4 page with the browser's default margins. */
const A4 = { viewport: { width: 718, height: 1047 } };

function reportWithLosses(losses: number): string {
  const copies = { n1: 'corrupt', n2: 'corrupt' } as const;
  const segments = Array.from({ length: losses }, (_, segment) => ({
    topic: 't',
    segment,
    copies,
  }));
  return reportOf(writeCluster(['n1', 'n2'], segments));
}

function widthOf(page: Page): Promise<number> {
  return page.evaluate(() => document.documentElement.scrollWidth);
}

async function printedRows(page: Page): Promise<string[]> {
  await page.emulateMedia({ media: 'print' });
  const rows = await page.locator('.findings tbody tr').allInnerTexts();
  return rows.map((row) => row.replace(/\s+/gu, ' '));
}

describePages('the facts in the HTML report', () => {
  test('counts the records of an overrun', async () => {
    const page = await open(mixedReport('three'));
    const cell = copyCell(page, 'Orders-r0-s0', 2);
    await page.getByLabel('Find').fill('Orders-r0-s0');
    expect(await cell.innerText()).toMatch(/overrun\s+\+3/u);
    await cell.click();
    expect(await page.locator('.panel .copy[open] summary').innerText()).toContain('13/10');
  });

  test('makes the warning about a start stand out', async () => {
    const cwd = tempDirectory();
    unpackArchive(`${fixtures}/golden-current/outages/006-second`, cwd);
    const page = await open(malachi(['report', 'v', '--out', '-'], { cwd }).stdout);
    const styleOf = (words: string) =>
      page.getByText(words).evaluate((element) => {
        const { fontWeight, borderLeftWidth } = getComputedStyle(element);
        return [fontWeight, borderLeftWidth];
      });
    expect(await styleOf('can erase the metadata')).toEqual(['600', '4px']);
    expect(await styleOf('Unless a step specifies')).toEqual(['400', '0px']);
  });

  test('shows the offsets on both sides of a declared hole', async () => {
    const cwd = tempDirectory();
    unpackArchive(`${fixtures}/golden-current/store-0.30/hole-record`, cwd);
    const args = ['report', 'v', '--metadata', 'metadata.json', '--out', '-'];
    const page = await open(malachi(args, { cwd }).stdout);
    await page.getByLabel('Find').fill('orders-r0-s0');
    await copyCell(page, 'orders-r0-s0', 0).click();
    expect(await page.locator('.panel').innerText()).toContain(
      'Sealed with 7 records, offsets 0 to 2 and offsets 4 to 7',
    );
  });

  test('has all of 30 losses, folded on the screen and unfolded on paper', async () => {
    const page = await open(reportWithLosses(30));
    const shown = async () =>
      (await page.locator('.losses').innerText()).match(/is not intact/gu)?.length;
    expect(await shown()).toBe(3);
    await page.emulateMedia({ media: 'print' });
    expect(await shown()).toBe(30);
    await page.emulateMedia({ media: 'screen' });
    await page.locator('.losses summary').click();
    expect(await shown()).toBe(30);
  });

  test.each(['five', 'seven'] as const)('prints every damaged copy of %s nodes', async (nodes) => {
    const page = await open(mixedReport(nodes), A4);
    const rows = await printedRows(page);
    expect(rows).toHaveLength(32);
    expect(new Set(rows.map((row) => row.split(' ')[1])).size).toBe(nodes === 'five' ? 5 : 7);
    expect(await widthOf(page)).toBe(A4.viewport.width);
  });

  test('prints the readable and the sealed records of a segment with a loss', async () => {
    expect(await printedRows(await open(reportWithLosses(1), A4))).toEqual([
      't-r0-s0 n1 1/10 ✕ corrupt decide on loss',
      't-r0-s0 n2 1/10 ✕ corrupt decide on loss',
    ]);
  });

  test('fits a phone with Kubernetes names', async () => {
    expect(await widthOf(await open(mixedReport('seven'), PHONE))).toBe(PHONE.viewport.width);
  });
});
