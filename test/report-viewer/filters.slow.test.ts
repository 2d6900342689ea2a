import { expect, test } from 'vitest';
import { malachi, parseResult } from '../helpers/cli/cli.js';
import { METADATA, mixedCluster, mixedReport, NODE_NAMES, reportOf } from './clusters.js';
import { describePages, open, segmentNames } from './pages.js';

/** Tall enough to render every row. */
const TALL = { viewport: { width: 1280, height: 2400 } };

describePages('the filters of the HTML report', () => {
  test('lists segments in the order of the diagnosis, followed by the healthy ones', async () => {
    const cluster = mixedCluster(NODE_NAMES.three);
    const { stdout } = malachi(['diagnose', ...cluster.nodes, ...METADATA, '--json'], cluster);
    const { segments } = parseResult<{ segments: { segment: string }[] }>(stdout);
    const worst = segments.map(({ segment }) => segment);
    expect(worst).toHaveLength(32);
    const page = await open(reportOf(cluster), TALL);
    expect(await segmentNames(page)).toEqual(worst);
    await page.getByLabel('Show').selectOption('all');
    expect((await segmentNames(page)).slice(0, 33)).toEqual([...worst, 'Orders-r0-s4']);
    await page.getByRole('combobox', { name: 'Order' }).selectOption('name');
    expect((await segmentNames(page)).slice(0, 3)).toEqual([0, 1, 2].map((n) => `Orders-r0-s${n}`));
  });

  test('filters by the state of a copy, on any node or on one', async () => {
    const page = await open(mixedReport('five'), TALL);
    const states = page.getByLabel('Copy state');
    expect(await states.locator('option').allInnerTexts()).toEqual([
      'Any',
      'corrupt (8)',
      'missing (8)',
      'short (8)',
      'overrun (8)',
    ]);
    await page.getByLabel('Topic').selectOption('Orders');
    await states.selectOption({ label: 'corrupt (8)' });
    expect(await segmentNames(page)).toEqual([2, 8, 14, 20].map((n) => `Orders-r0-s${n}`));
    await page.getByLabel('Problem on node').selectOption({ label: 'malachi5' });
    expect(await segmentNames(page)).toEqual(['Orders-r0-s8']);
    await states.selectOption({ label: 'Any' });
    expect(await segmentNames(page)).toEqual([8, 3, 13, 18].map((n) => `Orders-r0-s${n}`));
  });

  test('searches in any case, and says when the filters hide a match', async () => {
    const page = await open(mixedReport('three'));
    const notice = page.locator('.match-notice');
    await page.getByLabel('Find').fill('oRDERS-R0-S3');
    expect(await segmentNames(page)).toEqual(['Orders-r0-s3']);
    expect(await notice.innerText()).toBe('');

    await page.getByLabel('Find').fill('no such segment');
    expect(await notice.innerText()).toBe('No segment matches.');

    await page.getByLabel('Find').fill('orders-r0-s4');
    await page.getByLabel('Problem on node').selectOption({ label: 'malachi@n1' });
    expect(await notice.innerText()).toContain('The filters hide 1 matching segment.');
    await notice.getByRole('button').click();
    expect(await segmentNames(page)).toEqual(['Orders-r0-s4']);
    expect(await notice.innerText()).toBe('');
    expect(await page.locator(':focus').inputValue()).toBe('orders-r0-s4');
  });
});
