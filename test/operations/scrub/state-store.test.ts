import { existsSync, readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { StateStore } from '../../../src/operations/scrub/state-store.js';
import { NO_COUNTERS } from '../../../src/policy/scrub/counters.js';
import { FileTable, ROW_BYTES } from '../../../src/policy/scrub/file-table.js';
import type { JournalEntry } from '../../../src/policy/scrub/journal-format.js';
import { decodeState, emptyState, encodeState } from '../../../src/policy/scrub/state-format.js';
import { removeLocks } from '../../helpers/disk/crash-states.js';
import { forEachCrash } from '../../helpers/disk/crashes.js';
import { MANY_SEEDS } from '../../helpers/disk/reorderings.js';
import { readTree } from '../../helpers/disk/tree.js';
import { TestClock } from '../../helpers/operations/scrubbing.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

function keyOf(n: number): Buffer {
  const key = Buffer.alloc(16);
  writeKey(key, 0, n);
  return key;
}

function writeKey(target: Buffer, at: number, n: number): void {
  target.writeUInt32LE(Math.imul(n, 2654435761) >>> 0, at);
  target.writeUInt32LE(n, at + 4);
}

function rowOf(n: number) {
  const digest = Buffer.alloc(32, n);
  const copy = Buffer.alloc(8, 1);
  return { digest, validBytes: n, checkedMs: n + 1, goodMs: null, copy, turn: n + 1, node: 7 };
}

function entryOf(n: number): JournalEntry {
  const table = new FileTable();
  const row = table.rowBytes(table.set(keyOf(n), rowOf(n))).toString('base64');
  const finding = {
    ...({ node: 'n1', path: `p${n}`, segment: 's', kind: 'rot', position: 1, detail: '' } as const),
    offset: 2n ** 64n - 1n,
    firstSeen: 1,
    lastSeen: 2,
    lastSeenGood: null,
  };
  return {
    row,
    key: keyOf(n).toString('hex'),
    node: 'n1',
    counters: { ...NO_COUNTERS, checkedFiles: n + 1 },
    findings: [finding],
  };
}

const FILES = 4;

/** Records files one at a time, as a scrub does. */
function recordFiles(
  disk: Disk,
  path: string,
  upTo: (noted: number) => void = () => undefined,
): void {
  const store = StateStore.open(disk, path, new TestClock());
  for (let n = store.state.table.count; n < FILES; n++) {
    store.append(entryOf(n));
    upTo(n + 1);
  }
  store.save();
  store.close();
}

test('loses at most the last recorded file after a crash at any operation', () => {
  const looks = forEachCrash({
    prepare: () => {
      const root = tempDirectory();
      return { root, path: join(root, 'state'), noted: 0 };
    },
    root: ({ root }) => root,
    work: (disk, run) => recordFiles(disk, run.path, (count) => (run.noted = count)),
    losses: ['process killed'],
    check: ({ root, path, noted }, where) => {
      // The lock belongs to this process, which is still alive.
      for (const name of readdirSync(root).filter((one) => one.includes('.lock.'))) {
        nodeDisk.unlink(join(root, name));
      }
      const store = StateStore.open(nodeDisk, path, new TestClock());
      expect(store.keptAside, where).toBeNull();
      expect(store.state.table.count, where).toBeGreaterThanOrEqual(noted);
      expect(store.state.findings.size, where).toBe(store.state.table.count);
      store.close();
      recordFiles(nodeDisk, path);
      const decoded = decodeState(readFileSync(path));
      expect(decoded.kind === 'state' && decoded.state.table.count, where).toBe(FILES);
    },
  });
  expect(looks).toBeGreaterThan(30);
});

test('loads a previously saved state after a power loss', () => {
  const looks = forEachCrash({
    prepare: () => {
      const root = tempDirectory();
      return { root, path: join(root, 'state') };
    },
    root: ({ root }) => root,
    work: (disk, { path }) => recordFiles(disk, path),
    check: ({ root, path }, where) => {
      for (const name of readdirSync(root).filter((one) => one.includes('.lock.'))) {
        nodeDisk.unlink(join(root, name));
      }
      const store = StateStore.open(nodeDisk, path, new TestClock());
      expect(store.keptAside, where).toBeNull();
      store.close();
    },
  });
  expect(looks).toBeGreaterThan(100);
});

test('backs up and reports a truncated, corrupt or unsupported state file', () => {
  const path = join(tempDirectory(), 'state');
  recordFiles(nodeDisk, path);
  const good = readFileSync(path);
  const bad = [
    ...Array.from({ length: 25 }, (_, n) => good.subarray(0, Math.floor((n * good.length) / 25))),
    Buffer.from(good).fill(0xff, 100, 101),
    Buffer.from(good.toString('latin1').replace('state 2', 'state 3'), 'latin1'),
    Buffer.from('something else'),
  ];
  for (const [at, bytes] of bad.entries()) {
    writeFileSync(path, bytes);
    const store = StateStore.open(nodeDisk, path, new TestClock());
    expect(store.keptAside?.path).toBe(`${path}.unusable-${at + 1}`);
    expect(readFileSync(`${path}.unusable-${at + 1}`)).toEqual(bytes);
    expect(store.state.table.count).toBe(0);
    store.close();
  }
  expect(decodeState(bad[26] ?? good)).toMatchObject({
    reason: 'expected version 1 or 2, found "3"',
  });
});

test('preserves the journal of a corrupt state file after a power loss', () => {
  const open = (disk: Disk, root: string) =>
    StateStore.open(disk, join(root, 'state'), new TestClock()).close();
  forEachCrash({
    prepare: () => {
      const root = tempDirectory();
      for (const name of ['state', 'state.journal']) writeFileSync(join(root, name), `old ${name}`);
      return root;
    },
    root: (root) => root,
    seeds: MANY_SEEDS,
    work: open,
    check: (root, where) => {
      removeLocks(root);
      open(nodeDisk, root);
      const contents = [...readTree(root, 'latin1').values()];
      expect(contents, where).toEqual(expect.arrayContaining(['old state', 'old state.journal']));
    },
  });
});

test('reads all journal lines before a truncated last line', () => {
  const path = join(tempDirectory(), 'state');
  const store = StateStore.open(nodeDisk, path, new TestClock());
  for (let n = 0; n < 3; n++) store.append(entryOf(n));
  store.close();
  const journal = `${path}.journal`;
  truncateSync(journal, readFileSync(journal).length - 5);
  const next = StateStore.open(nodeDisk, path, new TestClock());
  expect(next.state.table.count).toBe(2);
  expect(next.state.counters.get('n1')).toMatchObject({ checkedFiles: 2 });
  expect(existsSync(journal)).toBe(false);
  expect(() => StateStore.open(nodeDisk, path, new TestClock())).toThrow(
    expect.objectContaining({ code: 'ELOCKED' }),
  );
  next.close();
});

test('stores a million files in under 150 MB and loads them in under 3 s', () => {
  const one = new FileTable();
  const rows = Buffer.alloc(1_000_000 * ROW_BYTES, one.rowBytes(one.set(keyOf(0), rowOf(0))));
  for (let n = 0; n < 1_000_000; n++) writeKey(rows, n * ROW_BYTES, n);
  const bytes = Buffer.concat(encodeState({ ...emptyState(), table: new FileTable(rows) }));
  expect(bytes.length).toBeLessThan(150e6);
  // Measure CPU time so that other processes do not affect the result.
  const before = process.cpuUsage();
  const decoded = decodeState(bytes);
  const { user, system } = process.cpuUsage(before);
  expect((user + system) / 1e6).toBeLessThan(3);
  expect(decoded.kind === 'state' && decoded.state.table.find(keyOf(999_999))).toBe(999_999);
});
