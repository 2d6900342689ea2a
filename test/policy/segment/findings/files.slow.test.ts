import { utimesSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, dirname } from 'node:path';
import { crc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../../src/disk/node-disk.js';
import { inspect } from '../../../../src/operations/inspect/inspect.js';
import {
  FILE_FINDINGS,
  FILE_FINDING_KEYS,
  findingsIn,
  type FileFindingKey,
} from '../../../../src/policy/segment/findings/kinds.js';
import { displayName } from '../../../../src/policy/segment/findings/finding.js';
import { findExplanation } from '../../../../src/output/explanations/index.js';
import { malachi } from '../../../helpers/cli/cli.js';
import { schemaViolations } from '../../../helpers/cli/schema.js';
import { logName } from '../../../helpers/clusters/log-files.js';
import { tempDirectory } from '../../../helpers/disk/temp.js';

interface Scenario {
  /** Selects the file to modify. The log has six frames of equal size. */
  readonly suffix: string;
  readonly change: (bytes: Buffer, frameBytes: number) => Buffer;
  readonly hasBatches?: boolean;
  /** The finding affects neither reads nor nodes, so it is no reason for an alert. */
  readonly passesScrub?: true;
}

const withChecksum = (bytes: Buffer, at: number, from: number, to: number): Buffer => {
  bytes.writeUInt32BE(crc32(bytes.subarray(from, to)), at);
  return bytes;
};

const COMMANDS = ['compare', 'diagnose', 'repair', 'scrub'];

const SCENARIOS: Record<FileFindingKey, Scenario> = {
  torn: { suffix: '.log', change: (bytes) => bytes.subarray(0, -9) },
  rot: { suffix: '.log', change: (bytes) => bytes.fill(1, 36, 37) },
  unreadableFrame: {
    suffix: '.log',
    hasBatches: true,
    change: (bytes, size) => withChecksum(bytes.fill(9, 62, 63), 10, 18, size),
  },
  lostEnd: { suffix: '.log', change: (bytes, size) => bytes.fill(0, 4 * size) },
  badIndex: { suffix: '.idx', change: (bytes) => bytes.fill(1, 31, 32) },
  staleIndex: { suffix: '.idx', passesScrub: true, change: (bytes) => bytes.subarray(0, 32) },
  badManifest: { suffix: '.manifest', hasBatches: true, change: (bytes) => bytes.subarray(1) },
  outOfSequence: {
    suffix: '.log',
    change: (bytes, size) =>
      withChecksum(bytes.fill(9, size + 17, size + 18), size + 6, size + 10, 2 * size),
  },
};

test.each(FILE_FINDING_KEYS)('reports only %s, and the suggested fix clears it', async (key) => {
  const { suffix, change, hasBatches = false, passesScrub } = SCENARIOS[key];
  const kind = FILE_FINDINGS[key];
  const cwd = tempDirectory();
  const form = {
    fenced: true,
    index_interval: 60,
    ...(hasBatches && { batches: { records: 1 } }),
  };
  const segment = {
    topic: 't',
    range: 0,
    segment: 0,
    state: 'sealed',
    length: 6,
    replica_set: ['a', 'b'],
    records: [{ count: 6, value: 'v{offset}' }],
    copies: { a: form, b: form },
  };
  const nodes = ['a', 'b'].map((name) => ({ name, path: name }));
  writeFileSync(
    join(cwd, 'spec.json'),
    JSON.stringify({ cluster: { name: 'c', nodes, segments: [segment] } }),
  );
  const run = (line: string) => malachi(line.split(' '), { cwd });
  run('fixture spec.json --out c');
  const given = '--node a=c/a --node b=c/b --metadata c/metadata.json';
  const findings = async () =>
    (await inspect(nodeDisk, [join(cwd, 'c/a')])).files.flatMap(findingsIn);
  const statuses = () =>
    COMMANDS.map((command) => {
      rmSync(join(cwd, 'state'), { force: true });
      return run(`${command} ${given}${command === 'scrub' ? ' --state state' : ''}`).status;
    });
  expect(await findings()).toEqual([]);

  const path = join(cwd, 'c/a/t-r0-s0', logName(0, suffix));
  const intact = readFileSync(path);
  writeFileSync(path, change(Buffer.from(intact), intact.length / 6));
  // Backdate the copy because scrub defers recently modified copies.
  for (const place of [path, dirname(path)]) utimesSync(place, 1, 1);
  expect(await findings()).toEqual([kind]);
  const { stdout } = run('inspect c/a');
  expect(stdout).toContain(`\n${displayName(kind)} c/a/t-r0-s0/`);
  expect(findExplanation(displayName(kind))).toBe(kind);
  const word = displayName(kind).replaceAll(' ', '_');
  const runJson = (line: string): unknown => {
    const answer = run(`${line} --json`).stdout;
    expect(schemaViolations(answer)).toEqual([]);
    return JSON.parse(answer);
  };
  expect(runJson('inspect c/a')).toMatchObject({ summary: { [word]: 1 } });
  expect(runJson(`explain ${word}`)).toMatchObject({ terms: [{ next: kind.next }] });
  expect(runJson('scrub --state first --node a=c/a')).toMatchObject({
    findings: passesScrub ? [] : [{ kind: kind.scrubbedAs ?? word }],
  });

  run('reindex c/a --apply');
  if (!stdout.includes('\n  malachi reindex')) {
    expect(await findings()).toEqual([kind]);
    run(`repair ${given} --apply`);
  }
  expect([await findings(), statuses()]).toEqual([[], [0, 0, 0, 0]]);
});
