import { readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { follow, runInProcess } from '../helpers/cli/in-process.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { packBatches } from '../../src/format/batch/pack.js';
import { TIMESTAMP, framesOf, logName, writeLog } from '../helpers/clusters/log-files.js';
import {
  NODES,
  activeJson,
  jsonText,
  sealedJson,
  topicJson,
} from '../helpers/clusters/snapshots.js';
import { tempDirectory } from '../helpers/disk/temp.js';

const SEGMENT = 'orders-r0-s0';
const SIZE = framesOf(0, 1).length;
const OUTAGE = TIMESTAMP + 1000n;

/** @param copies by segment, the base offset and each node's log file. */
function cluster(segments: Record<string, unknown>[], copies: [number, ...Uint8Array[]][]) {
  const directory = tempDirectory();
  const root = (node: number) => join(directory, `n${node + 1}`, 'log');
  for (const [seq, [base, ...files]] of copies.entries())
    for (const [node, bytes] of files.entries()) {
      const path = writeLog(join(root(node), `orders-r0-s${seq}`), base, bytes);
      utimesSync(path, Number(OUTAGE) / 1000, Number(OUTAGE) / 1000);
    }
  writeFileSync(
    join(directory, 'metadata.json'),
    jsonText({ topics: [topicJson('orders', segments)] }),
  );
  const [file, plan] = [join(directory, 'cluster.json'), join(directory, 'plan.json')];
  const nodes = Object.fromEntries(NODES.map((node, at) => [node, root(at)]));
  writeFileSync(
    file,
    JSON.stringify({ nodes, metadata: ['metadata.json'], quarantine: 'quarantine' }),
  );
  const run = (...words: string[]) => runInProcess([...words, '--cluster', file]);
  return {
    directory,
    root,
    run,
    planPath: plan,
    plan: (...words: string[]) => run('diagnose', '--plan-out', plan, ...words),
    apply: (...words: string[]) => run('apply', plan, ...words),
    log: (node: number) => readFileSync(join(root(node), SEGMENT, logName(0))),
  };
}

const everywhere = (bytes: Uint8Array) => NODES.map(() => bytes);
const withHole = (end: number) => framesOf(0, end).fill(0, 24 * SIZE, 28 * SIZE);
const sealedAt = (time: bigint, length: number) =>
  sealedJson(0, { length, byte_size: length * SIZE, sealed_at: time, replica_set: NODES });
const activeFrom = (seq: number, start: number) =>
  activeJson(seq, { start_offset: start, opened_at: OUTAGE, replica_set: NODES });

describe('records after a hole that only one replica has', () => {
  const lagging = () =>
    cluster([activeFrom(0, 0)], [[0, framesOf(0, 10), framesOf(0, 20), withHole(96)]]);

  test('are kept by the command that the plan prints', async () => {
    const { plan, planPath, apply, log, directory } = lagging();
    const json = (await plan('--json')).stdout;
    expect(
      [json, readFileSync(planPath, 'utf8')].flatMap((text) => schemaViolations(text)),
    ).toEqual([]);
    const command = String(/"command": ?"(.*?--prefer.*?)"/.exec(json)?.[1]);
    expect(command).toContain(`--prefer ${SEGMENT}=malachi@n3 --fill-lost ${SEGMENT}`);
    for (const { stdout } of [await plan(), await apply()])
      expect(stdout).toContain(`  ${command}\n`);
    expect((await follow(command, directory)).stdout).not.toContain('no effect: it');
    expect((await apply('--apply')).exitCode).toBe(0);
    for (const node of [0, 1, 2]) expect(log(node).includes(framesOf(28, 96))).toBe(true);
  });

  test('stay on the preferred node while the hole is not accepted', async () => {
    const { plan, apply, log } = lagging();
    const { stdout } = await plan('--prefer', `${SEGMENT}=malachi@n3`);
    expect(stdout).toContain(`--fill-lost ${SEGMENT}`);
    await apply('--apply');
    expect(log(2)).toEqual(withHole(96));
  });
});

test.each([
  ['--prefer', `${SEGMENT}=malachi@n1`],
  ['--fill-lost', SEGMENT],
  ['--discard-unproven', SEGMENT],
  ['--trust-metadata', SEGMENT],
])('says that %s has no effect on a copy that is only short', async (flag, value) => {
  const { plan } = cluster(
    [activeFrom(0, 0)],
    [[0, framesOf(0, 5), framesOf(0, 8), framesOf(0, 8)]],
  );
  expect((await plan(flag, value)).stdout).toContain(`${flag} ${value} has no effect`);
  expect(JSON.parse((await plan(flag, value, '--json')).stdout)).toMatchObject({
    plan: { ineffective_options: [{ flag, segment: SEGMENT }] },
  });
});

describe('--quick', () => {
  const damaged = (time: bigint) =>
    cluster(
      [sealedAt(time, 40), activeFrom(1, 40)],
      [
        [0, ...everywhere(withHole(40))],
        [
          40,
          ...[41, 42, 43].map((end) => Buffer.concat([framesOf(40, end), Buffer.alloc(80, 0xff)])),
        ],
      ],
    );

  test('reports a loss again after an apply that wrote to every node', async () => {
    const { plan, apply } = damaged(OUTAGE);
    expect((await plan('--quick')).stdout).toContain(`--fill-lost ${SEGMENT}`);
    expect((await apply('--apply')).stdout).toContain('on 3 nodes');
    expect((await plan('--quick')).stdout).toContain(`--fill-lost ${SEGMENT}`);
  });

  test('reads an old segment that an option names', async () => {
    const { plan, root } = damaged(OUTAGE);
    expect((await plan('--quick')).stdout).toMatch(
      /0 segments were checked by size only\. --quick skips only sealed segments/,
    );
    for (const node of [0, 1, 2]) utimesSync(join(root(node), SEGMENT, logName(0)), 1e9, 1e9);
    expect((await plan('--quick')).stdout).toContain('1 segment was checked by size only');
    expect((await plan('--quick', '--fill-lost', SEGMENT)).stdout).toContain(
      'placeholders replace 4',
    );
  });
});

test.each(['manifest', 'neighbour'])(
  'writes placeholders as batches if only a %s shows the format',
  async (witness) => {
    const batches = Buffer.concat([...packBatches([framesOf(8, 10)])]);
    const { plan, apply, log, root } = cluster(
      [sealedAt(OUTAGE, 8), activeFrom(1, 8)],
      [
        [0, ...everywhere(Buffer.alloc(900))],
        [8, ...everywhere(batches)],
      ],
    );
    const manifest = Buffer.alloc(38);
    manifest.write('MLMF\x01\x01', 'latin1');
    manifest.writeBigUInt64BE(8n, 6);
    manifest.writeBigUInt64BE(BigInt(8 * SIZE), 14);
    manifest.writeBigUInt64BE(900n, 26);
    manifest.writeUInt32BE(crc32(manifest.subarray(0, 34)), 34);
    for (const directory of [0, 1, 2].map(root)) {
      writeFileSync(
        join(directory, 'malachi.format'),
        'format=2\nwritten_by=0.28.4\nrequires=0.26.0\n',
      );
      if (witness === 'neighbour') continue;
      rmSync(join(directory, 'orders-r0-s1'), { recursive: true });
      writeFileSync(join(directory, SEGMENT, logName(0, '.sealed')), '');
      writeFileSync(join(directory, SEGMENT, logName(0, '.manifest')), manifest);
    }
    await plan('--fill-lost', SEGMENT);
    await apply('--apply');
    expect(log(0).subarray(0, 2)).toEqual(batches.subarray(0, 2));
  },
);
