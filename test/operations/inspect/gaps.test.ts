import { Chalk } from 'chalk';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { StorageError } from '../../../src/errors.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { fileStem } from '../../../src/format/layout/names.js';
import { inspect } from '../../../src/operations/inspect/inspect.js';
import { renderInspection } from '../../helpers/operations/inspecting.js';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { makeCopy, rotAt, SEGMENT, tornAt, type FileSpec } from '../../helpers/clusters/copies.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const name = (base: number): string => `${fileStem(BigInt(base))}.log`;

function copyOf(...files: FileSpec[]) {
  const { directory, logRoot } = makeCopy(tempDirectory(), { files, end: 1 });
  return { directory, logRoot, path: (base: number) => join(directory, name(base)) };
}

const apart = [
  { base: 0, records: 5 },
  { base: 10, records: 5 },
];

test('reports a gap between 5-record files at offsets 0 and 10, in JSON and text', () => {
  const { logRoot, path } = copyOf(...apart);
  const { status, stdout } = malachi(['inspect', '--json', logRoot]);
  expect(status).toBe(1);
  expect(schemaViolations(stdout)).toEqual([]);
  expect(parseResult(stdout)).toMatchObject({
    gaps: [
      { segment: SEGMENT, kind: 'missing', first: 5, last: 9, after: path(0), before: path(10) },
    ],
    summary: { clean: 2, gaps: 1 },
  });
  const text = malachi(['inspect', logRoot]);
  expect(text.status).toBe(1);
  expect(text.stdout.replaceAll(/\n */g, ' ')).toContain(
    `Offsets 5 to 9 are missing between ${name(0)} and ${name(10)}.`,
  );
  expect(text.stdout).toContain('2 files, 10 records: 2 clean; 1 gap between files.');
});

test('reports overlapping files', async () => {
  const { directory } = copyOf({ base: 0, records: 5 }, { base: 3, records: 4 });
  const answer = await inspect(nodeDisk, [directory]);
  expect(answer.gaps).toMatchObject([{ kind: 'overlap', first: 3n, last: 4n }]);
  const style = { chalk: new Chalk({ level: 0 }), columns: 80 };
  expect(renderInspection(answer, style).replaceAll(/\n */g, ' ')).toContain(
    `Offsets 3 to 4 are claimed twice: ${name(3)} starts before ${name(0)} ends.`,
  );
});

test('checks the neighbours of a file only if its directory is also given', async () => {
  const { directory, path } = copyOf(...apart);
  expect((await inspect(nodeDisk, [path(10)])).gaps).toEqual([]);
  expect((await inspect(nodeDisk, [path(0), path(10)])).gaps).toEqual([]);
  for (const paths of [
    [path(10), directory],
    [directory, path(10)],
  ]) {
    expect((await inspect(nodeDisk, paths)).gaps).toHaveLength(1);
  }
});

test('does not mix up the copies of two nodes', async () => {
  const one = copyOf({ base: 0, records: 5 });
  const other = copyOf({ base: 10, records: 5 });
  expect((await inspect(nodeDisk, [one.logRoot, other.logRoot])).gaps).toEqual([]);
});

test.each<[string, FileSpec, number, [bigint, bigint] | null]>([
  ['rot followed by the remaining records', { base: 0, records: 3, tail: rotAt(3) }, 5, null],
  ['a torn last record', { base: 0, records: 4, tail: tornAt(4) }, 5, null],
  ['rot, and a file that is missing', { base: 0, records: 3, tail: rotAt(3) }, 9, [5n, 8n]],
  ['a torn end, and a file that is missing', { base: 0, records: 4, tail: tornAt(4) }, 9, [5n, 8n]],
  ['zeros in the place of records', { base: 0, records: 3, tail: Buffer.alloc(90) }, 5, [3n, 4n]],
])('%s: does not count the records of a corrupt file twice', async (_, first, next, missing) => {
  const { directory } = copyOf(first, { base: next, records: 2 });
  const { gaps } = await inspect(nodeDisk, [directory]);
  const expected = missing && { kind: 'missing', first: missing[0], last: missing[1] };
  expect(gaps).toMatchObject(expected ? [expected] : []);
});

test('reports no gap next to an unreadable file', async () => {
  const { directory, path } = copyOf(
    { base: 0, records: 5 },
    { base: 5, records: 5 },
    { base: 20, records: 1 },
  );
  const disk = {
    ...nodeDisk,
    open: (opened: string, mode: 'read') => {
      if (opened === path(5)) throw new StorageError('EIO', opened, 'EIO: i/o error, read');
      return nodeDisk.open(opened, mode);
    },
  };
  const { gaps, errors } = await inspect(disk, [directory]);
  expect({ gaps, errors: errors.length }).toEqual({ gaps: [], errors: 1 });
});
