/* `dump` and `salvage` report the records that a file lacks although all its frames are valid. */
import { rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { packBatches } from '../../../src/format/batch/pack.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { frames } from '../../helpers/clusters/copies.js';
import { logName } from '../../helpers/clusters/log-files.js';
import { log, manifest, sealedLog, writeCopy } from '../../helpers/clusters/small-cluster.js';

const RECORDS = 2000;
const SELECTIONS = [
  [],
  ['--reverse'],
  ['--reverse', '--limit', '1'],
  ['--key', 'absent'],
  ['--from-offset', '900'],
  ['--from-offset', '9000'],
];

const FORMATS = {
  record: frames,
  batch: (from: number, to: number) =>
    Buffer.concat([...packBatches([frames(from, to)], { codec: 'none', batchRecords: 100 })]),
};

/** A copy with one sealed file, which has an index and a manifest. */
async function sealedCopy(bytes: Uint8Array): Promise<string> {
  const copy = writeCopy({ ...sealedLog(0, bytes), ...manifest(RECORDS) });
  const { exitCode } = await runInProcess(['reindex', copy, '--apply', '--assume-stopped']);
  expect(exitCode).toBe(0);
  return copy;
}

async function exitCodes(copy: string): Promise<number[]> {
  const codes: number[] = [];
  for (const options of SELECTIONS)
    codes.push((await runInProcess(['dump', copy, ...options])).exitCode);
  return codes;
}

describe.each(Object.entries(FORMATS))('a sealed %s file', (_, encode) => {
  test.each([
    { kept: 0, without: [] },
    { kept: 1000, without: [] },
    { kept: 1000, without: ['.idx'] },
    { kept: 1000, without: ['.manifest'] },
  ])('is reported if it ends at offset $kept, without $without', async ({ kept, without }) => {
    const copy = await sealedCopy(encode(0, RECORDS));
    for (const suffix of without) rmSync(join(copy, logName(0, suffix)));
    expect(await exitCodes(copy)).toEqual(SELECTIONS.map(() => 0));

    truncateSync(join(copy, logName(0)), encode(0, kept).length);
    expect(await exitCodes(copy)).toEqual(SELECTIONS.map(() => 1));
  });

  test('is opened only once if it is intact', async () => {
    const copy = await sealedCopy(encode(0, RECORDS));
    const opened: string[] = [];
    const disk: Disk = {
      ...nodeDisk,
      open: (path, ...rest) => {
        if (path.endsWith('.log')) opened.push(path);
        return nodeDisk.open(path, ...rest);
      },
    };
    for (const options of SELECTIONS) await runInProcess(['dump', copy, ...options], disk);
    expect(opened).toHaveLength(SELECTIONS.length);
  });
});

test('lists the missing offsets, and does not claim that nothing matches', async () => {
  const copy = writeCopy({ ...sealedLog(0, frames(0, 3)), ...manifest(5) });

  const text = await runInProcess(['dump', copy, '--key', 'absent']);
  expect([text.exitCode, text.stdout]).toEqual([1, '']);
  expect(text.stderr).toContain('Records are missing at the end of the file: offsets 3 to 4');
  expect(text.stderr).toContain('The search is incomplete');

  const { stdout } = await runInProcess(['dump', copy, '--json']);
  expect(schemaViolations(stdout)).toEqual([]);
  expect(JSON.parse(stdout)).toMatchObject({ errors: [{ code: 'ERECORDS', exit_code: 1 }] });
});

test('accepts a dump that reaches its limit before the missing records', async () => {
  const copy = writeCopy({ ...sealedLog(0, frames(0, 3)), ...manifest(5) });
  expect((await runInProcess(['dump', copy, '--limit', '3'])).exitCode).toBe(0);
  expect((await runInProcess(['dump', copy, '--limit', '4'])).exitCode).toBe(1);
});

test('salvage reports a lost end, unless the range ends before it', async () => {
  const copy = writeCopy({ ...sealedLog(0, frames(0, 3)), ...manifest(5) });
  const salvage = (...options: string[]) =>
    runInProcess(['salvage', copy, '--out', '-', '--format', 'ndjson', ...options]);

  const { exitCode, stderr } = await salvage();
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining('offsets 3 to 4')]);
  expect((await salvage('--to-offset', '2')).exitCode).toBe(0);
  expect((await salvage('--to-offset', '3')).exitCode).toBe(1);
});

test('ignores the manifest of an unsealed file, which is only a cache', async () => {
  const copy = writeCopy({ ...log(0, frames(0, 3)), ...manifest(5) });
  expect(await exitCodes(copy)).toEqual(SELECTIONS.map(() => 0));
});

test('reports offsets that skip a record, except in an export', async () => {
  const skipping = Buffer.concat([frames(0, 2), frames(3, 5)]);
  const copy = writeCopy(log(0, skipping));
  expect(await exitCodes(copy)).toEqual(SELECTIONS.map(() => 1));

  const exported = join(writeCopy({}), 'salvaged.log');
  writeFileSync(exported, skipping);
  expect(await exitCodes(exported)).toEqual(SELECTIONS.map(() => 0));
});
