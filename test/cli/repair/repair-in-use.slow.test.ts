import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { frames } from '../../helpers/clusters/copies.js';
import { SEGMENT, rotIn, writeCopy, writeSealed } from '../../helpers/clusters/repair-files.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { treeState } from '../../helpers/disk/tree-state.js';
import { storedBytes } from '../../helpers/operations/repairing.js';

interface Result {
  segments: {
    conflicts: { offset: number; versions: { in: string[] }[] }[];
    healed: unknown[];
    copies: { outcome: string; taken: { from: string; first: number }[] }[];
  }[];
}

/** Creates three copies of records 0 to 8. The copy on n2 is corrupt at offset 4. */
function cluster(first?: (bytes: Buffer) => Buffer): { place: string; args: string[] } {
  const place = tempDirectory();
  writeCopy(join(place, 'n1'), [{ from: 0, to: 9, ...(first && { damage: first }) }]);
  writeCopy(join(place, 'n2'), [{ from: 0, to: 9, damage: rotIn(0, 4) }]);
  writeCopy(join(place, 'n3'), [{ from: 0, to: 9 }]);
  const nodes = ['n1', 'n2', 'n3'].flatMap((n) => ['--node', `malachi@${n}=${join(place, n)}`]);
  return { place, args: [...nodes, '--metadata', writeSealed(place, 0, 9)] };
}

/** Keeps a log file open until the test ends, as a running node would. */
function holdOpen(place: string, node: string): void {
  const fd = openSync(join(place, node, SEGMENT, '00000000000000000000.log'), 'r');
  onTestFinished(() => {
    closeSync(fd);
  });
}

function repair(args: readonly string[]): {
  status: number | null;
  segment: Result['segments'][0];
} {
  const { stdout, stderr, status } = malachi(['repair', ...args, '--json']);
  if (stdout === '') throw new Error(stderr);
  expect(schemaViolations(stdout)).toEqual([]);
  const [segment] = parseResult<Result>(stdout).segments;
  if (!segment) throw new Error('no segment');
  return { status, segment };
}

it('copies records from running nodes instead of healing them, as the dry run predicts', () => {
  const { place, args } = cluster();
  holdOpen(place, 'n1');
  holdOpen(place, 'n3');
  const dry = repair([...args, '--heal-bits']);
  const { status, segment } = repair([
    ...args,
    '--heal-bits',
    '--apply',
    '--quarantine',
    join(place, 'kept'),
  ]);
  const withoutQuarantine = segment.copies.map((copy) => ({ ...copy, quarantine: null }));
  expect({ ...segment, copies: withoutQuarantine }).toEqual(dry.segment);
  expect(segment.healed).toEqual([]);
  expect(segment.copies).toMatchObject([
    { outcome: 'whole' },
    { outcome: 'mended', taken: [{ from: 'malachi@n1', first: 4 }] },
    { outcome: 'whole' },
  ]);
  expect(status).toBe(0);
  expect(storedBytes(join(place, 'n2', SEGMENT)).equals(frames(0, 9))).toBe(true);
});

it('detects a conflict with the copy of a running node and chooses neither version', () => {
  const value = Buffer.from('other4');
  const frame = encodeFrame({ offset: 4n, timestamp: 1n, key: null, value, headers: [] });
  const other = Buffer.concat([frames(0, 4), frame, frames(5, 9)]);
  const { place, args } = cluster(() => other);
  holdOpen(place, 'n1');
  const before = treeState(join(place, 'n2'));
  const { segment } = repair([...args, '--apply', '--quarantine', join(place, 'kept')]);
  expect(segment.conflicts).toMatchObject([
    { offset: 4, versions: [{ in: ['malachi@n1'] }, { in: ['malachi@n3'] }] },
  ]);
  expect(treeState(join(place, 'n2'))).toEqual(before);
});

it('refuses to change the copy of a running node, but repairs the other copies', () => {
  const { place, args } = cluster(rotIn(0, 7));
  holdOpen(place, 'n1');
  const before = treeState(join(place, 'n1'));
  const { status, segment } = repair([...args, '--apply', '--quarantine', join(place, 'kept')]);
  expect(segment.copies.map(({ outcome }) => outcome)).toEqual(['refused', 'mended', 'whole']);
  expect(status).toBe(4);
  expect(treeState(join(place, 'n1'))).toEqual(before);
});
