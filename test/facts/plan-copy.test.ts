import { appendFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Disk } from '../../src/disk/disk.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { overlay } from '../../src/disk/overlay.js';
import {
  renderSettled,
  renderSettlingMarker,
  type SettlingMarker,
} from '../../src/format/layout/markers.js';
import { runToEnd } from '../../src/format/scan/walk.js';
import { planCopy, type CopyToSettle } from '../../src/operations/settle/plan-copy.js';
import { frames, rotAt } from '../helpers/clusters/copies.js';
import { encodeIndex, logName } from '../helpers/clusters/log-files.js';
import {
  batch,
  corrupt,
  FENCE,
  log,
  malformedRecord,
  manifest,
  N1,
  PADDING,
  S0,
  sealedLog,
  undecodableBatch,
  writeCopy,
  type Files,
} from '../helpers/clusters/small-cluster.js';
import { withBadRange } from '../helpers/disk/bad-range.js';

const [LOG, INDEX, MANIFEST] = [logName(0), logName(0, '.idx'), logName(0, '.manifest')];
const RECORDS = frames(0, 3);
const SEAL = { startOffset: 0n, endOffset: 3n, byteSize: BigInt(RECORDS.length), lost: [] };
const OVERRUN = log(0, frames(0, 5));
const FIRST_ENTRY = encodeIndex([{ offset: 0n, position: 0n }]);
const SETTLED = { ...sealedLog(0, RECORDS), [INDEX]: FIRST_ENTRY, ...manifest(3), ...FENCE };

function copyOf(files: Files, changes: Partial<CopyToSettle> = {}): CopyToSettle {
  const directory = writeCopy(files);
  const logRoot = dirname(directory);
  return {
    replica: N1,
    segment: S0,
    logRoot,
    directory,
    seal: SEAL,
    plannedBytes: null,
    ...changes,
  };
}

function plan(copy: CopyToSettle, disk: Disk = nodeDisk, dropRot = false) {
  return runToEnd(planCopy(disk, copy, dropRot));
}

function settling(changes: Partial<SettlingMarker> = {}): Files {
  return {
    SETTLING: renderSettlingMarker({ ...SEAL, quarantine: null, manifests: [], ...changes }),
  };
}

function expectError(action: () => unknown, code: string, message: string): void {
  let error: unknown;
  try {
    action();
  } catch (thrown) {
    error = thrown;
  }
  expect(error).toMatchObject({ code, message: expect.stringContaining(message) as string });
}

/** The contents of each file that the plan writes. */
function writesOf(files: Files): Files {
  const { changes } = plan(copyOf(files));
  return Object.fromEntries(
    changes.flatMap((change) =>
      change.kind === 'write' ? [[change.name, Buffer.from(change.bytes)]] : [],
    ),
  );
}

describe('changes', () => {
  test('truncates an overrun, and counts only log files as stored bytes', () => {
    const pending = plan(copyOf({ ...OVERRUN, [INDEX]: FIRST_ENTRY }));
    expect(pending).toMatchObject({
      decision: { outcome: 'trimmed', droppedRecords: 2 },
      storedBytes: frames(0, 5).length,
      unreachableRecords: 0,
      rewrite: null,
      hasIntentMarker: false,
    });
    expect(pending.changes[0]).toMatchObject({ kind: 'cut', name: LOG, keepBytes: RECORDS.length });
  });

  test('does not change a settled copy, whatever its planned size', () => {
    expect(plan(copyOf(SETTLED, { plannedBytes: 1n })).changes).toEqual([]);
  });

  test.each<[string, Buffer]>([
    ['a wrong index', Buffer.alloc(16, 1)],
    ['an oversized index', Buffer.alloc(70_000)],
  ])('replaces %s', (_, bytes) => {
    expect(writesOf({ ...SETTLED, [INDEX]: bytes })).toEqual({ [INDEX]: FIRST_ENTRY });
  });

  test.each<[string, Files, Files]>([
    ['has one', { ...OVERRUN, ...manifest(5) }, manifest(3)],
    [
      'lost it in an interrupted settle',
      { ...OVERRUN, ...settling({ manifests: [MANIFEST] }) },
      manifest(3),
    ],
    ['has none', OVERRUN, {}],
  ])(
    'writes a manifest for the retained records only if the file had one: it %s',
    (_, files, expected) => {
      expect(writesOf(files)[MANIFEST]).toEqual(expected[MANIFEST]);
    },
  );

  test.each<[string, Files]>([
    ['repeats a record', { ...log(0, frames(0, 1), frames(0, 4)), ...manifest(1) }],
    ['has lost a sealed record', { ...log(0, frames(0, 2), PADDING), ...manifest(3) }],
    ['has a corrupt sealed record', { ...log(0, corrupt(RECORDS), PADDING), ...manifest(3) }],
  ])('keeps the manifest of a file that %s, as evidence', (_, files) => {
    const names = plan(copyOf(files)).changes.map(({ name }) => name);
    expect(names).toContain('SEALED');
    expect(names).not.toContain(MANIFEST);
  });

  test('removes the manifest of a file that retains rot, and rewrites a wrong SETTLED marker', () => {
    const files = { ...SETTLED, ...log(0, RECORDS, rotAt(3)), SETTLED: 'end_offset=4\n' };
    expect(plan(copyOf(files)).changes).toContainEqual({ kind: 'remove', name: MANIFEST });
    expect(writesOf(files)).toEqual({
      SETTLED: Buffer.from(renderSettled({ ...SEAL, records: 3n })),
    });
  });

  test('treats a malformed record after the sealed end as rot', () => {
    expect(plan(copyOf(log(0, RECORDS, malformedRecord(3)))).decision.outcome).toBe('confirmed');
  });

  test('rewrites the last retained file if the seal is inside a batch', () => {
    const files = { ...sealedLog(0, batch(0, 1)), ...log(1, batch(1, 2), batch(2, 5)) };
    const { rewrite } = plan(copyOf(files));
    expect(rewrite).toMatchObject({ name: logName(1), keepBytes: batch(1, 2).length });
    expect(Buffer.from(rewrite?.lastBatch ?? [])).toEqual(batch(2, 3));
  });

  test.each<[string, Buffer[], string]>([
    ['before', [undecodableBatch(0, 1), batch(1, 5)], 'damaged'],
    ['after', [batch(0, 3), undecodableBatch(3, 5)], 'trimmed'],
  ])('considers an undecodable batch %s the sealed end', (_, batches, outcome) => {
    expect(plan(copyOf(log(0, ...batches)))).toMatchObject({
      decision: { outcome },
      rewrite: null,
    });
  });

  test.each<[string, Buffer, boolean, number]>([
    ['trimmed', frames(0, 4), false, 2],
    ['fenced', RECORDS, true, 2],
    ['confirmed', RECORDS, false, 0],
  ])(
    'counts the intact records after rot that a %s copy loses',
    (outcome, records, dropRot, unreachableRecords) => {
      const copy = copyOf(log(0, records, corrupt(frames(4, 7))));
      expect(plan(copy, nodeDisk, dropRot)).toMatchObject({
        decision: { outcome },
        unreachableRecords,
      });
    },
  );

  test.each<[bigint, string]>([
    [0n, 'trimmed'],
    [1n, 'refused'],
  ])(
    'accepts an empty seal, but no end before the start: start offset %s',
    (startOffset, outcome) => {
      const seal = { startOffset, endOffset: 0n, byteSize: 0n, lost: [] };
      const { decision } = plan(copyOf(OVERRUN, { seal }));
      expect(decision.outcome).toBe(outcome);
      expect(decision.keep).toHaveLength(outcome === 'refused' ? 0 : 1);
    },
  );
});

describe('the planned size', () => {
  test.each<[string, Files, number]>([
    [
      'record files, with padding',
      log(0, frames(0, 5), PADDING),
      frames(0, 5).length + PADDING.length,
    ],
    [
      'both formats',
      { ...sealedLog(0, frames(0, 2)), ...log(2, batch(2, 5)) },
      frames(0, 5).length,
    ],
  ])('must equal the logical size of %s', (_, files, bytes) => {
    expect(plan(copyOf(files, { plannedBytes: BigInt(bytes) })).decision.outcome).toBe('trimmed');
    const grown = copyOf(files, { plannedBytes: BigInt(bytes - 1) });
    expectError(() => plan(grown), 'EOUTDATED', `has ${bytes} bytes but had ${bytes - 1}`);
  });

  test('is ignored when a settle to the same seal is resumed', () => {
    const pending = plan(copyOf({ ...OVERRUN, ...settling() }, { plannedBytes: 1n }));
    expect(pending).toMatchObject({ decision: { outcome: 'trimmed' }, hasIntentMarker: true });
  });

  test.each<[string, Partial<SettlingMarker>]>([
    ['start', { startOffset: 1n }],
    ['end', { endOffset: 4n }],
  ])('is checked if the interrupted settle had another %s', (_, changes) => {
    const copy = copyOf({ ...OVERRUN, ...settling(changes) }, { plannedBytes: 1n });
    expectError(() => plan(copy), 'EOUTDATED', 'plan again');
  });
});

describe('errors', () => {
  test('refuses a copy that was deleted', () => {
    const copy = copyOf(OVERRUN);
    rmSync(copy.directory, { recursive: true });
    expectError(() => plan(copy), 'EOUTDATED', 'the copy no longer exists');
  });

  test.each([
    ['REPAIRING', 'repair'],
    [
      'RESTORING',
      'a restore from /entry was interrupted: rerun the restore first, or remove RESTORING',
    ],
  ])('refuses a copy with a %s marker', (name, message) => {
    expectError(() => plan(copyOf({ ...OVERRUN, [name]: '/entry' })), 'EUNFINISHED', message);
  });

  test.each([
    [LOG, 'ECHANGED', 'was written to while it was read'],
    [logName(5), 'EOUTDATED', 'the copy changed while it was being read'],
  ])('detects a write to %s during the read', (name, code, message) => {
    const copy = copyOf(OVERRUN);
    const disk = overlay(nodeDisk, {
      read: (fd, target, position) => {
        appendFileSync(join(copy.directory, name), PADDING);
        return nodeDisk.read(fd, target, position);
      },
    });
    expectError(() => plan(copy, disk), code, message);
  });

  test('tolerates a bad sector only after the sealed end', () => {
    const planWithBadSector = (records: Buffer) => {
      const copy = copyOf(log(0, records, Buffer.alloc(16_384)));
      return plan(copy, withBadRange(nodeDisk, join(copy.directory, LOG), 8192, 8193), true);
    };
    expect(planWithBadSector(RECORDS).decision.outcome).toBe('fenced');
    expectError(() => planWithBadSector(frames(0, 2)), 'EIO', 'i/o error');
  });
});
