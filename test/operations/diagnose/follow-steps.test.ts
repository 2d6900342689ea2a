import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test, onTestFinished } from 'vitest';
import { DEFAULT_RANGE_RULE } from '../../../src/policy/holdings/held-range.js';
import type { AilingCluster } from '../../helpers/clusters/ailing-cluster.js';
import {
  heldRecords,
  makeAilingCluster,
  takeCopiesAway,
  splitHistories,
} from '../../helpers/clusters/ailing-cluster.js';
import { writeRecords } from '../../helpers/clusters/inventories.js';
import { follow, parseLossless } from '../../helpers/cli/following.js';
import { runActive, runNodes } from '../../helpers/clusters/node-model.js';
import { randomFrom } from '../../helpers/records/random.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

import type { Diagnosis } from '../../helpers/cli/diagnosing.js';
import type { Random } from '../../helpers/records/random.js';

const CLUSTERS = Number(process.env['DIAGNOSE_CLUSTERS'] ?? 30);
const FIRST = Number(process.env['DIAGNOSE_FIRST'] ?? 1);
const MOST_ROUNDS = 3;

/** Whether all log roots are at hand, or each is on a host of its own. */
type Place = 'here' | 'apart';
type Step = Diagnosis['steps'][number];

/** Somebody who types the steps as they stand, and takes a choice at random. */
class Operator {
  readonly answers: Diagnosis[] = [];
  /** Segments for which one node's records were chosen. */
  readonly decided = new Set<string>();
  readonly #cluster: AilingCluster;
  readonly #random: Random;
  #told = '';

  constructor(cluster: AilingCluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
  }

  /** All that was typed and printed. */
  get transcript(): string {
    return this.#told.replaceAll(`${this.#cluster.directory}/`, '');
  }

  async begin(place: Place): Promise<Diagnosis> {
    const { directory, roots } = this.#cluster;
    const file = join(directory, place === 'here' ? 'cluster.json' : 'apart.json');
    if (place === 'apart') {
      const inventories: string[] = [];
      const rule = { ...DEFAULT_RANGE_RULE, ...(this.#random(2) === 0 && { rangeRecords: 8 }) };
      for (const [node, root] of roots) {
        inventories.push(await writeRecords(join(directory, `${node}.json`), [[node, root]], rule));
      }
      writeFileSync(file, JSON.stringify({ inventories, metadata: ['metadata.json'] }));
    }
    return this.#diagnose(`malachi diagnose --cluster ${file}`);
  }

  /** Follows steps, and those of the diagnoses among them, until the nodes may be started. */
  async untilStart({ steps }: Diagnosis, round = 1): Promise<void> {
    for (const step of steps) {
      if (step.kind === 'start') return;
      if (step.kind === 'diagnose') {
        expect(round, `steps come again for ever\n${this.transcript}`).toBeLessThanOrEqual(
          MOST_ROUNDS,
        );
        return this.untilStart(await this.#diagnose(step.commands.join()), round + 1);
      }
      await this.take(step);
    }
  }

  async take({ kind, segments, commands, files = [], fetch, choices = [] }: Step): Promise<void> {
    const printed = await this.#type(commands);
    for (const file of files) {
      const path = file.replace(/^malachi@n\d:/, '');
      cpSync(path, join(commands.join().split(' ').at(-1) ?? '', basename(path)));
    }
    if (fetch) cpSync(fetch.from, fetch.to);
    if (choices.length === 0) return;
    if (kind === 'decide') {
      if (!printed.includes('conflict')) return;
      this.decided.add(segments.join());
    }
    const chosen = choices[this.#random(choices.length)]?.when;
    await this.#type(choices.flatMap((choice) => (choice.when === chosen ? choice.commands : [])));
  }

  async #type(lines: readonly string[]): Promise<string> {
    const before = this.#told.length;
    for (const line of lines) {
      const { exitCode, stdout, stderr } = await follow(line, this.#cluster.directory);
      this.#told += `$ ${line}\n${stdout}${stderr}`;
      if (exitCode > 1) expect.fail(`exit ${exitCode}: ${stderr}\n${this.transcript}`);
    }
    return this.#told.slice(before);
  }

  async #diagnose(line: string): Promise<Diagnosis> {
    const { stdout, stderr } = await follow(`${line} --json`, this.#cluster.directory);
    expect(stdout, stderr).not.toBe('');
    const answer = parseLossless<Diagnosis>(stdout);
    this.#told += `$ ${line}\n${needsIn(answer).join('\n')}\n`;
    this.answers.push(answer);
    return answer;
  }
}

function needsIn({ segments }: Diagnosis): string[] {
  return segments.map(
    ({ segment, copies }) =>
      `${segment}: ${copies.map(({ node, state, need }) => `${node} ${state} ${need}`).join(', ')}`,
  );
}

function hasStrayToKeep(answers: readonly Diagnosis[], name: string): boolean {
  const copies = answers.flatMap(
    ({ segments }) => segments.find(({ segment }) => segment === name)?.copies ?? [],
  );
  return copies.some(({ state, need }) => state === 'stray' && need === 'keep');
}

/** Follows the steps for a random cluster, runs its nodes, and accounts for every record that was whole in some copy. */
async function followToTheEnd(seed: number, place: Place, isReassigned = false): Promise<void> {
  const random = randomFrom(seed);
  const cluster = makeAilingCluster(random, tempDirectory());
  if (isReassigned) takeCopiesAway(random, cluster);
  splitHistories(random, cluster);
  const before = new Map(
    cluster.segments.map((segment) => [segment, heldRecords(cluster, segment, 'roots')]),
  );
  // What is kept, and got out for a choice, goes below the working directory.
  const home = process.cwd();
  process.chdir(cluster.directory);
  onTestFinished(() => process.chdir(home));
  const operator = new Operator(cluster, random);
  await operator.untilStart(await operator.begin(place));
  const losses = operator.answers.flatMap(({ steps }) => steps.flatMap(({ loses = [] }) => loses));
  const ends = runNodes(random, cluster);
  const last = await operator.begin(place);
  const { transcript, decided } = operator;

  for (const [segment, { reads, acknowledged }] of ends) {
    const { name, start, replicaSet } = segment;
    const [read = []] = reads;
    for (const other of reads)
      expect(
        Buffer.concat(other).equals(Buffer.concat(read)),
        `copies of ${name} differ\n${transcript}`,
      ).toBe(true);
    expect(read.slice(read.length - acknowledged.length)).toEqual(acknowledged);
    const kept = heldRecords(cluster, segment, 'kept');
    for (const { offset, frame } of before.get(segment) ?? []) {
      if (read[Number(offset - start)]?.equals(frame) === true) continue;
      const isNamed =
        replicaSet.length === 0 ||
        decided.has(name) ||
        // Of another history outside of the replica set, inventories tell no offsets: the copy is named, and kept.
        (place === 'apart' &&
          segment.rival !== undefined &&
          hasStrayToKeep(operator.answers, name)) ||
        [...losses, ...last.filled].some(
          (loss) => loss.segment === name && loss.first <= offset && offset <= loss.last,
        );
      expect(isNamed, `${offset} of ${name} went unnamed\n${transcript}`).toBe(true);
      expect(
        kept.some((record) => record.frame === frame),
        `${offset} of ${name} was not kept\n${transcript}`,
      ).toBe(true);
    }
  }
  // The seals that the model played are not in the metadata.
  const left = last.segments.filter(({ copies }) => copies[0]?.need !== 'seal');
  expect(needsIn({ ...last, segments: left }), `not healthy\n${transcript}`).toEqual([]);
  rmSync(cluster.directory, { recursive: true });
}

test.each(Array.from({ length: CLUSTERS }, (_, n) => FIRST + n))(
  'after the steps, a start, writes and a seal, every whole record is read or named: cluster %i',
  async (seed) => {
    await followToTheEnd(seed, seed % 2 === 0 ? 'here' : 'apart', seed % 3 === 0);
  },
);

test.each([
  ['a primary that is behind', [2, 4, 3], null, ['01ab', '0123', '012b']],
  ['a primary without a copy', [0, 4, 4], null, ['ab', '01', '01']],
  ['a longer primary that comes late', [4, 2, 3], 'n0', ['012', '012', '012']],
  ['level copies', [3, 3, 3], null, ['012ab', '012ab', '012ab']],
])('the model does as nodes do with %s', (_, ends, late, expected) => {
  const copies = ends.map((length, n) => {
    return {
      node: `n${n}`,
      takesWrites: true,
      records: Array.from({ length }, (_, at) => Buffer.from(`${at}`)),
    };
  });
  const { reads } = runActive(copies, [Buffer.from('a'), Buffer.from('b')], late);
  expect(reads.map((records) => records.join(''))).toEqual(expected);
});

test('no record goes unnamed that a node outside of the replica set has behind damage', async () => {
  await followToTheEnd(2016, 'apart', true);
});

test.each<[string, number, Place]>([
  ['damage behind a file with a bad index, the same on all nodes', 1133, 'apart'],
  ['a frame in a value of the first node that has the offset of a record', 10138, 'here'],
  ['such a frame, on hosts of their own', 10138, 'apart'],
  ['a record behind a damaged one that has lost bytes', 10046, 'apart'],
  ['a frame in a value that could be salvaged in the place of a record', 3015, 'apart'],
  ['a damaged end whose records may be parts of a value elsewhere', 20013, 'apart'],
  ['a node that has lost all its copies, of which others have the records', 20190, 'apart'],
  ['a damaged end that has room for fewer records than their usual size tells', 20333, 'apart'],
  ['a frame in a value with an offset behind the last record', 30280, 'apart'],
])('no record goes unnamed with %s', async (_, seed, place) => {
  await followToTheEnd(seed, place);
});

test('a second round runs as it stands beside what the first has left', async () => {
  const cluster = makeAilingCluster(randomFrom(3015), tempDirectory());
  const operator = new Operator(cluster, randomFrom(1));
  const { steps } = await operator.begin('apart');
  expect(steps.map(({ kind }) => kind)).toContain('salvage');
  for (const step of steps)
    if (step.kind === 'salvage' || step.kind === 'copy') await operator.take(step);
  await operator.untilStart(await operator.begin('apart'));
  runNodes(randomFrom(1), cluster);
  expect((await operator.begin('apart')).summary.is_healthy).toBe(true);
});
