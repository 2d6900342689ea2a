import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Locator, Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { malachi } from '../helpers/cli/cli.js';
import { SKIP_SSH_OPTIONS, volumes } from '../helpers/remote/ssh-volumes.js';
import { NODE_NAMES, reportOf, writeCluster, type Cluster } from './clusters.js';
import { describePages, open, openSegment } from './pages.js';

/** A corrupt copy in `orders-r0-s0`, and a record with two versions in `orders-r0-s1`. */
function damagedCluster(): Cluster {
  return writeCluster(NODE_NAMES.three, [
    {
      topic: 'orders',
      segment: 0,
      copies: { 'malachi@n1': 'good', 'malachi@n2': 'corrupt', 'malachi@n3': 'good' },
    },
    {
      topic: 'orders',
      segment: 1,
      copies: { 'malachi@n1': 'good', 'malachi@n2': 'good', 'malachi@n3': 'diverged' },
    },
  ]);
}

const MATRIX = {
  'orders-r0-s0': ['✓ good', '✕ corrupt', '✓ good'],
  'orders-r0-s1': ['✕ diverged', '✕ diverged', '✕ diverged'],
};

/** The states of each segment's copies. */
async function matrixOf(page: Page): Promise<Record<string, string[]>> {
  const rows = await page
    .locator('.grid-rows [role=row]')
    .evaluateAll((all) => all.map((row) => [...row.children].map((cell) => cell.textContent)));
  return Object.fromEntries(rows.map(([name = '', , , ...copies]) => [name, copies]));
}

/** The sections of a node's bar that no other section covers. */
async function barOf(panel: Locator, node: string): Promise<string[]> {
  await panel.getByText('Where the copies differ').waitFor();
  return panel
    .locator('.bars li', { hasText: node })
    .locator('.track > :not(.seal)')
    .evaluateAll((parts) =>
      parts
        .filter((part) => {
          const { x, y, width, height } = part.getBoundingClientRect();
          return document.elementFromPoint(x + width / 2, y + height / 2) === part;
        })
        .map(({ className, style }) => `${className} ${style.left} +${style.width}`),
    );
}

describePages('the sources of the HTML report', () => {
  test('shows where diverged copies differ, and which copies are equal', async () => {
    const page = await open(reportOf(damagedCluster()));
    expect(await matrixOf(page)).toEqual(MATRIX);
    const panel = await openSegment(page, 'orders-r0-s1');
    expect(await barOf(panel, 'malachi@n3')).toEqual(['readable 0% +100%', 'differs 40% +10%']);
    expect(await barOf(panel, 'malachi@n1')).toEqual(['readable 0% +100%']);
    expect(await panel.locator('.runs').innerText()).toBe('offset 14: malachi@n3');
    const [n1, n2, n3] = await panel.locator('dt:text-is("Digest") + dd').allInnerTexts();
    expect(n1).toMatch(/^[0-9a-f]{32}$/u);
    expect([n2 === n1, n3 === n1]).toEqual([true, false]);
  });

  test('shows the readable records of a corrupt copy in an inventory', async () => {
    const { cwd, nodes } = damagedCluster();
    writeFileSync(
      join(cwd, 'all.json'),
      malachi(['inventory', '--records', ...nodes], { cwd }).stdout,
    );
    const page = await open(reportOf({ cwd, nodes: ['--inventory', 'all.json'] }));
    expect(await matrixOf(page)).toEqual(MATRIX);
    expect(await page.getByText(/^inventory taken/u).count()).toBe(3);
    expect(await page.locator('body').innerText()).toContain('No corruption map is included');
    const panel = await openSegment(page, 'orders-r0-s0');
    expect(await barOf(panel, 'malachi@n2')).toEqual([
      'readable 0% +10%',
      'behind 20% +80%',
      'differs 0% +100%',
    ]);
    expect(await panel.locator('.map, .hex').count()).toBe(0);
  });

  test('shows the copies on remote hosts, and those of a host that is down', async () => {
    const { cwd } = damagedCluster();
    const { start, script } = volumes();
    const targets = ['n1', 'n2', 'n3'].map((host) => `${host}:${join(cwd, host)}`);
    const report = (): string =>
      start('report', ...targets, '--metadata', join(cwd, 'metadata.json'), '--out', '-').stdout;
    expect(await matrixOf(await open(report()))).toEqual(MATRIX);

    script('ssh', `${SKIP_SSH_OPTIONS}\n[ "$1" = n3 ] && exit 255\nshift\nexec sh -c "$*"`);
    const page = await open(report());
    expect(await page.title()).toContain('n3 could not be checked');
    expect(await matrixOf(page)).toEqual({
      'orders-r0-s0': ['✓ good', '✕ corrupt', '? unknown'],
      'orders-r0-s1': ['✓ good', '✓ good', '? unknown'],
    });
    const panel = await openSegment(page, 'orders-r0-s0');
    // The two copies tie, which is no reason to mark the good one.
    expect(await barOf(panel, 'malachi@n1')).toEqual(['readable 0% +100%']);
    expect(await barOf(panel, 'malachi@n3')).toEqual([]);
    expect(await panel.innerText()).toContain(join(cwd, 'n2/orders-r0-s0'));
  });
});
