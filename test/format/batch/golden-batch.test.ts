import { cpSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { findBatches } from '../../../src/format/batch/find-batches.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { sumFrames } from '../../../src/format/scan/find-frames.js';
import { isDamage } from '../../../src/format/scan/tail.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { listCopyFiles } from '../../../src/engine/copies/copy-files.js';
import { inspect } from '../../../src/operations/inspect/inspect.js';
import { measureCopy } from '../../../src/engine/inventory/take-inventory.js';
import { Log } from '../../../src/store/log/log.js';
import { segmentFiles } from '../../../src/store/segment-files.js';
import { SegmentReader } from '../../../src/store/segment-reader.js';
import { parseLossless, runInProcess } from '../../helpers/cli/in-process.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import { withKernel } from '../../../src/format/kernel/kernel-pool.js';
import { readLogFile } from '../../../src/format/scan/read-log-file.js';
import { judgeTailBy } from '../../../src/format/scan/judge-tail.js';
import { NEWEST_RULES } from '../../../src/format/server-rules.js';

/** Results recorded from the Malachi server's store. */
interface Expected extends Record<string, unknown> {
  readonly beyond: { records: bigint; bytes: bigint } | null;
  readonly unreadable_batches?: bigint[];
}

const golden = join(fixtures, 'golden-batch');
const SAME = [
  'base_offset',
  'format',
  'valid_bytes',
  'records',
  'batches',
  'next_offset',
  'halt',
  'classification',
  'logical_bytes',
];
const TAIL = [
  'trailing_bytes',
  'written_bytes',
  'blank_tail_bytes',
  'zeros_start_inside_frame',
  'zeros_reach_the_end',
];

/** The server calls these batches rot. They are intact, but newer. */
const NEWER = ['attributes-set', 'codec-7', 'version-2'];

test.each(NEWER)('%s is newer data, at the byte at which the server stops', async (name) => {
  const directory = join(golden, name);
  const expected = parseLossless<Expected>(readFileSync(join(directory, 'expected.json'), 'utf8'));
  const finding = `the batch at byte ${String(expected['valid_bytes'])} has`;

  const out = join(tempDirectory(), 'piece.log');
  for (const words of [['inspect'], ['dump'], ['salvage', '--out', out]]) {
    const { exitCode, stderr } = await runInProcess([...words, directory]);
    expect([exitCode, stderr]).toEqual([4, expect.stringContaining(finding)]);
  }
  const dump = await runInProcess(['dump', '--format', 'ndjson', directory]);
  expect(BigInt(dump.stdout.split('\n').length - 1)).toBe(expected['records']);

  // The store mirrors the server.
  const source = memorySource(readFileSync(segmentFiles(directory, 0n).logPath));
  const reading = runToEnd(
    withKernel((kernel) => readLogFile(source, kernel, { baseOffset: 0n, parse: false })),
  );
  expect(judgeTailBy(source, reading, NEWEST_RULES, false)).toMatchObject({
    halt: expected['halt'],
    classification: expected['classification'],
  });
});

describe.each(readdirSync(golden).filter((name) => !NEWER.includes(name)))('%s', (name) => {
  const directory = join(golden, name);
  const expected = parseLossless<Expected>(readFileSync(join(directory, 'expected.json'), 'utf8'));
  const some = (keys: string[]) => Object.fromEntries(keys.map((key) => [key, expected[key]]));
  const { beyond, unreadable_batches: unreadable = [] } = expected;

  test("matches the server's classification and size probe", async () => {
    const { stdout } = await runInProcess(['inspect', '--json', '--release', '0.28', directory]);
    expect(schemaViolations(stdout)).toEqual([]);
    const [file] = parseLossless<{ files: Expected[] }>(stdout).files;
    expect(file).toMatchObject({
      ...some(SAME),
      tail: some(TAIL),
      unreadable_batches: unreadable.map((position) => ({ position })),
    });
    expect(file?.beyond ?? { records: 0n, bytes: 0n }).toMatchObject({
      records: beyond?.records ?? 0n,
      bytes: beyond?.bytes ?? 0n,
    });
    for (const key of expected['classification'] === 'rot' ? [] : ['index', 'manifest']) {
      if (key in expected) expect(file?.[key]).toMatchObject({ status: expected[key] });
    }
    expect(measureCopy(nodeDisk, listCopyFiles(nodeDisk, directory), true).storedBytes).toBe(
      expected['probe'],
    );
  });

  test.runIf(expected['format'] === 'batch' && unreadable.length === 0)(
    'is readable by dump, salvage and SegmentReader',
    async () => {
      const isDamaged = isDamage(String(expected['classification']));
      const dump = await runInProcess(['dump', '--format', 'ndjson', directory]);
      expect([dump.exitCode, BigInt(dump.stdout.split('\n').length - 1)]).toEqual([
        Number(isDamaged),
        expected['records'],
      ]);
      const reader = SegmentReader.open(segmentFiles(directory, expected['base_offset'] as bigint));
      const last = (expected['next_offset'] as bigint) - 1n;
      if (last >= 0n) expect(reader.read(last).records.map(({ offset }) => offset)).toEqual([last]);
      reader.close();

      const out = join(tempDirectory(), 'piece.log');
      await runInProcess(['salvage', directory, '--out', out]);
      const { records } = runToEnd(sumFrames(findBatches(memorySource(readFileSync(out)), 0), 0n));
      // The corrupt base offset is inferred from the adjacent batches.
      const placed = name === 'rot-base-offset' ? 1n : 0n;
      expect(BigInt(records)).toBe(
        (expected['records'] as bigint) + (beyond?.records ?? 0n) + placed,
      );
    },
  );
});

test('infers the recovery rules from the log directory and reports the alternative', async () => {
  const root = tempDirectory();
  cpSync(join(golden, 'record-torn-one-byte-prealloc'), join(root, 'a-r0-s0'), { recursive: true });
  const look = async () => (await inspect(nodeDisk, [join(root, 'a-r0-s0')])).files[0];
  expect(await look()).toMatchObject({
    action: 'preserve',
    otherRules: { rules: 'newer', action: 'discard_tail' },
  });
  cpSync(join(golden, 'sealed-records'), join(root, 'b-r0-s0'), { recursive: true });
  expect(await look()).toMatchObject({
    action: 'discard_tail',
    otherRules: { rules: 'older', action: 'preserve' },
  });
  const cluster = join(tempDirectory(), 'cluster.json');
  writeFileSync(cluster, '{"release": "0.22"}');
  const { stdout } = await runInProcess(['recover', root, '--cluster', cluster]);
  expect(stdout).toContain('Versions 0.26 to 0.29 classify');
});

test('the store refuses to write to a batch file', () => {
  const directory = tempDirectory();
  cpSync(join(golden, 'torn-payload'), directory, { recursive: true });
  const before = readTree(directory);
  expect(() => Log.open(directory)).toThrow(/the file contains batches/);
  expect(readTree(directory)).toEqual(before);
});
