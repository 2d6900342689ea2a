import { expect, test } from 'vitest';
import { reportOf, writeCluster, type SegmentSpec } from './clusters.js';
import { describePages, open, openSegment } from './pages.js';

function segmentsWith(length: number, copies: SegmentSpec['copies']): SegmentSpec[] {
  return Array.from({ length }, (_, segment) => ({ topic: 'orders', segment, copies }));
}

describePages('the limits of the HTML report', () => {
  test('prints 200 segments, has details for 5,000, and lists the rest in the matrix', async () => {
    // These segments need no files, and are not lost while n2 is not given.
    const { cwd } = writeCluster(
      ['n1', 'n2'],
      [
        ...segmentsWith(5001, { n1: 'missing', n2: 'missing' }),
        { topic: 'users', segment: 0, copies: { n1: 'good' } },
      ],
    );
    const page = await open(reportOf({ cwd, nodes: ['--node', 'n1=n1'] }));
    expect(await page.locator('.filters output').innerText()).toBe('5,001 of 5,002');
    expect(await page.locator('body').innerText()).toContain('Details are omitted for 1 segment.');

    const panel = await openSegment(page, 'orders-r0-s4999');
    await panel
      .getByText(/^To do:/u)
      .first()
      .waitFor();
    expect(await panel.innerText()).not.toContain('omitted');
    await openSegment(page, 'orders-r0-s5000');
    expect(await panel.innerText()).toContain('Details are omitted for this segment.');
    expect(await panel.locator('summary', { hasText: 'n1' }).innerText()).toContain('missing');

    await page.emulateMedia({ media: 'print' });
    const printed = await page.locator('.findings').innerText();
    expect(new Set(printed.match(/orders-r0-s\d+/gu)).size).toBe(200);
    expect(printed).toMatch(/400 of 10,002 copies/u);
  });

  test('maps 2,000 corrupt copies, and says how many have no map', async () => {
    const segments = segmentsWith(1001, { n1: 'corrupt', n2: 'corruptLater' });
    const page = await open(reportOf(writeCluster(['n1', 'n2'], segments)));
    expect(await page.locator('body').innerText()).toContain(
      'No corruption map is included for 2 copies.',
    );
    for (const [segment, maps] of [
      ['orders-r0-s999', 2],
      ['orders-r0-s1000', 0],
    ] as const) {
      const panel = await openSegment(page, segment);
      await panel.locator('.file').first().waitFor();
      expect(await panel.locator('.map').count(), segment).toBe(maps);
      expect(await panel.locator('summary', { hasText: 'corrupt' }).count(), segment).toBe(2);
    }
  });
});
