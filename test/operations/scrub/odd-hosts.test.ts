import { readFileSync, writeFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Disk, FileStat, OpenMode } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { StateStore } from '../../../src/operations/scrub/state-store.js';
import { renderScrubMetrics } from '../../../src/output/scrub/scrub-metrics.js';
import { framesOf } from '../../helpers/clusters/log-files.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { place, scrubbed, TestClock } from '../../helpers/operations/scrubbing.js';

const YEAR_MS = 365 * 86_400_000;

class SkewedClock extends TestClock {
  readonly #skewMs: number;

  constructor(skewMs: number) {
    super();
    this.#skewMs = skewMs;
  }

  override wallMs(): number {
    return super.wallMs() + this.#skewMs;
  }
}

/** Files that a run has read. */
function readBy(disk: FaultyDisk): string[] {
  const paths = disk.calls.filter(({ name }) => name === 'read').map(({ path }) => path);
  return [...new Set(paths.filter((path) => path.endsWith('.log')))];
}

describe('a clock that was ahead', () => {
  test('does not prevent any file from being checked', async () => {
    const { root, state, files } = place(3);
    await scrubbed(root, state, { clock: new SkewedClock(10 * YEAR_MS) });
    for (const skews of [[0], [0, 20 * YEAR_MS, -20 * YEAR_MS]]) {
      const seen: string[] = [];
      for (let run = 0; run < files.length; run++) {
        const disk = new FaultyDisk();
        const clock = new SkewedClock(skews[run % skews.length] ?? 0);
        await scrubbed(root, state, { disk, clock, maxTimeMs: 1e-6 });
        seen.push(...readBy(disk));
      }
      expect(seen.sort()).toEqual([...files].sort());
    }
  });

  test('yields a plausible oldest check time that advances only with checks', async () => {
    const { root, state } = place(2);
    const ahead = await scrubbed(root, state, { clock: new SkewedClock(10 * YEAR_MS) });
    expect(Date.parse(ahead.oldestCheck ?? '')).toBeGreaterThan(Date.now() + YEAR_MS);
    const ages: number[] = [];
    for (let run = 0; run < 5; run++) {
      const clock = new SkewedClock(run * 1000);
      const { oldestCheck } = await scrubbed(root, state, { clock, maxTimeMs: 1e-6 });
      ages.push(Date.parse(oldestCheck ?? ''));
    }
    // Four files: the first of them is checked again in the fifth run.
    expect(new Set(ages.slice(0, 4)).size).toBe(1);
    expect(ages[4]).toBeGreaterThan(ages[0] ?? 0);
  });

  test('does not report a success with a future timestamp', async () => {
    const { root, state } = place(1);
    const answer = await scrubbed(root, state);
    const counters = { checkedBytes: 1, checkedFiles: 1, findings: {}, lastSuccessMs: 2000 };
    const metrics = (endedMs: number) =>
      renderScrubMetrics(answer, () => counters, { exitCode: 0, version: '1', endedMs });
    expect(metrics(1000)).not.toContain('last_success');
    expect(metrics(3000)).toMatch(/last_success_timestamp_seconds\{.*\} 2\n/);
  });
});

test('keeps its state when device numbers change after a reboot', async () => {
  const { root, state, files } = place(1);
  await scrubbed(root, state);
  writeFileSync(files[0] ?? '', framesOf(0, 5, 'other'));
  const renumber = (stat: FileStat): FileStat => ({
    ...stat,
    identity: stat.identity.replace(/^\d+/, '99'),
  });
  const rebooted: Disk = new Proxy(nodeDisk, {
    get: (target, key: keyof Disk) => {
      if (key === 'stat' || key === 'lstat') return (path: string) => renumber(target[key](path));
      if (key === 'fstat') return (fd: number) => renumber(target.fstat(fd));
      return Reflect.get(target, key)?.bind(target) as unknown;
    },
  });
  expect((await scrubbed(root, state, { disk: rebooted })).summary['changed']).toBe(1);
});

describe('a journal with a flipped bit', () => {
  test('loses only the affected entries, and is reported and preserved', async () => {
    const { root, state, files } = place(3);
    await scrubbed(root, state);
    // Simulate a kill before saving: the state is from the previous run.
    const before = readFileSync(state);
    const run = StateStore.open(nodeDisk, state, new TestClock());
    const key = run.state.table.rowBytes(0).subarray(0, 16);
    for (let n = 0; n < 4; n++) {
      const row = run.state.table.rowBytes(n);
      run.append({
        row: row.toString('base64'),
        key: row.toString('hex', 0, 16),
        node: 'malachi@n1',
        counters: { checkedBytes: 0, checkedFiles: 100 + n, findings: {}, lastSuccessMs: null },
        findings: [],
      });
    }
    run.close();
    expect(key).toHaveLength(16);
    expect(readFileSync(state)).toEqual(before);
    const journal = readFileSync(`${state}.journal`);
    const lastBreak = journal.lastIndexOf('\n', -2);
    // A corrupt newline affects both adjacent entries.
    const lastIntact = (at: number) => {
      if (at === lastBreak) return 101;
      return at < lastBreak ? 103 : 102;
    };
    await fc.assert(
      fc.property(fc.nat(journal.length - 1), fc.nat(7), (at, bit) => {
        const damaged = Buffer.from(journal);
        damaged[at] = (damaged[at] ?? 0) ^ (1 << bit);
        writeFileSync(state, before);
        writeFileSync(`${state}.journal`, damaged);
        const store = StateStore.open(nodeDisk, state, new TestClock());
        store.close();
        expect(store.state.table.count).toBe(files.length);
        // A line without its newline looks like a torn write.
        if (at === journal.length - 1) return;
        expect(store.keptAside).toMatchObject({ part: 'journal' });
        expect(readFileSync(store.keptAside?.path ?? '')).toEqual(damaged);
        const { checkedFiles = 0 } = store.state.counters.get('malachi@n1') ?? {};
        expect(checkedFiles).toBe(lastIntact(at));
      }),
      { numRuns: 100, examples: [[lastBreak, 0]] },
    );
  });
});

test('holds no node file open while waiting for the rate limit', async () => {
  const { root, state } = place(2);
  const disk = new FaultyDisk();
  let most = 0;
  let sleeps = 0;
  const clock = new TestClock(() => {
    sleeps++;
    const ofNode = disk.calls.filter(({ path }) => path.endsWith('.log'));
    const count = (called: string) => ofNode.filter(({ name }) => name === called).length;
    most = Math.max(most, count('open') - count('close'));
  });
  await scrubbed(root, state, { disk, clock, bytesPerSecond: 2000 });
  expect([most, sleeps > 3]).toEqual([0, true]);
});

test('defers a file that is replaced during the read to the next run', async () => {
  const { root, state, files } = place(1);
  const path = files[0] ?? '';
  let opened = 0;
  const disk: Disk = new Proxy(nodeDisk, {
    get: (target, key: keyof Disk) =>
      key === 'open'
        ? (asked: string, ...how: [OpenMode]) => {
            // The file is opened once to examine it and once to read it.
            if (asked === path && ++opened === 2) {
              writeFileSync(`${path}.new`, framesOf(0, 5, 'other'));
              target.rename(`${path}.new`, path);
            }
            return target.open(asked, ...how);
          }
        : (Reflect.get(target, key)?.bind(target) as unknown),
  });
  const answer = await scrubbed(root, state, { disk });
  expect(answer).toMatchObject({ findings: [], skipped: [{ path, reason: 'growing' }] });
});
