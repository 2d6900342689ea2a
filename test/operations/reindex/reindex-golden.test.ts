import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { forEachCrash } from '../../helpers/disk/crashes.js';
import { goldenCases } from '../../helpers/clusters/golden.js';
import { goldenCopy, type CopyInRoot } from '../../helpers/operations/recovering.js';
import { reindexCopy } from '../../helpers/operations/reindexing.js';
import {
  expectConsistentSidecars,
  captureBaseline,
} from '../../helpers/records/sidecar-consistency.js';
import { readTree } from '../../helpers/disk/tree.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

function sidecarOf({ directory }: CopyInRoot): string | null {
  const name = readdirSync(directory).find((file) => file.endsWith('.idx'));
  return name === undefined ? null : readFileSync(join(directory, name), 'hex');
}

test.each(goldenCases.map((golden) => [golden.name, golden] as const))(
  '%s: rebuilds the index as the server does and skips corrupt files',
  (_, golden) => {
    const { expected } = golden;
    const copy = goldenCopy(tempDirectory(), golden);
    const before = readTree(copy.root);
    const planned = reindexCopy(nodeDisk, copy, expected.index_interval, false);
    expect(readTree(copy.root)).toEqual(before);
    const report = reindexCopy(nodeDisk, copy, expected.index_interval);
    expect(report).toEqual(planned);
    if (['torn', 'rot'].includes(expected.recover.classification)) {
      expect(report).toMatchObject({ state: 'damaged', rebuilt: false });
      expect(readTree(copy.root)).toEqual(before);
      return;
    }
    expect(sidecarOf(copy)).toBe(expected.rebuilt_index_hex);
    const [log] = readdirSync(copy.directory).filter((name) => name.endsWith('.log'));
    expect(readFileSync(join(copy.directory, log ?? ''))).toEqual(readFileSync(golden.logPath));
    const again = reindexCopy(nodeDisk, copy, expected.index_interval);
    expect(again).toMatchObject({ state: 'ok', rebuilt: false });
  },
);

const named = (name: string) => {
  const golden = goldenCases.find((one) => one.name === name);
  if (!golden) throw new Error(`no golden case ${name}`);
  return golden;
};

// The golden data has the verification results. An empty index lacks every record.
test.each([
  ['index-absent', 'missing', true],
  ['index-empty', 'partial', true],
  ['index-cut-mid-entry', 'bad', true],
  ['index-entry-inside-frame', 'bad', true],
  ['index-entry-past-end', 'bad', true],
  ['index-entry-wrong-offset', 'bad', true],
  ['index-large-frame', 'other', false],
  ['sealed-with-index', 'other', false],
  ['sealed-default-interval', 'ok', false],
  ['sealed-empty', 'ok', false],
  ['index-and-frame-damaged', 'damaged', false],
])('classifies %s as %s when no interval is requested', (name, state, rebuilt) => {
  const copy = goldenCopy(tempDirectory(), named(name));
  expect(reindexCopy(nodeDisk, copy, null)).toMatchObject({ state, rebuilt });
});

test.each<[string, string, (index: Buffer) => Buffer]>([
  ['with 16 trailing zero bytes', 'bad', (index) => Buffer.concat([index, Buffer.alloc(16)])],
  ['with a duplicate last entry', 'bad', (index) => Buffer.concat([index, index.subarray(-16)])],
  ['without the last entry', 'stale', (index) => index.subarray(0, -16)],
  ['without the first entry', 'partial', (index) => index.subarray(16)],
  ['that is too large for the file', 'bad', () => Buffer.alloc(1 << 20)],
])('classifies an index %s as %s and rebuilds it', (_, state, change) => {
  const golden = named('sealed-default-interval');
  const copy = goldenCopy(tempDirectory(), golden);
  const path = golden.logPath.replace(golden.directory, copy.directory).replace(/log$/, 'idx');
  const right = readFileSync(path);
  writeFileSync(path, change(right));
  expect(reindexCopy(nodeDisk, copy, null)).toMatchObject({ state, rebuilt: true });
  expect(readFileSync(path)).toEqual(right);
});

describe('a crash at any step of a rebuild', () => {
  test.each(['index-absent', 'index-cut-mid-entry'])(
    '%s: leaves either the old or the new index',
    (name) => {
      const golden = named(name);
      // Include a manifest that does not match.
      const prepare = (): CopyInRoot => {
        const copy = goldenCopy(tempDirectory(), golden);
        const path = join(copy.directory, basename(golden.logPath));
        writeFileSync(path.replace('.log', '.manifest'), 'MLMF');
        return copy;
      };
      const old = sidecarOf(prepare());
      const given = [captureBaseline(prepare().directory)];
      const crashes = forEachCrash<CopyInRoot>({
        prepare,
        root: ({ root }) => root,
        work: (disk, copy) => reindexCopy(disk, copy, 1),
        check: (copy, where) => {
          expect([old, golden.expected.rebuilt_index_hex], where).toContain(sidecarOf(copy));
          expectConsistentSidecars(copy.directory, given, where);
          reindexCopy(nodeDisk, copy, 1);
          expect(sidecarOf(copy), where).toBe(golden.expected.rebuilt_index_hex);
          expectConsistentSidecars(copy.directory, [], `after one more run: ${where}`);
          const names = readdirSync(copy.directory).filter((name) => !name.endsWith('.manifest'));
          expect(names, where).toHaveLength(3);
        },
      });
      expect(crashes).toBeGreaterThan(20);
    },
  );
});
