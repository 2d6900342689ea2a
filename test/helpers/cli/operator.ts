import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect } from 'vitest';
import { isMajority } from '../../../src/basics/majority.js';
import { DEFAULT_RANGE_RULE } from '../../../src/policy/segment/model/digested-range.js';
import {
  survivingRecords,
  writeMetadata,
  type FaultyCluster,
  type FaultySegment,
} from '../clusters/faulty-cluster.js';
import { writeRecordInventory } from '../clusters/inventories.js';
import type { Random } from '../records/random.js';
import type { Diagnosis } from './diagnosing.js';
import { follow, parseLossless } from './in-process.js';

const MAX_ROUNDS = 3;

/** Whether all log directories are local (`here`) or each is on a separate host (`apart`). */
export type Topology = 'here' | 'apart';
type Step = Diagnosis['steps'][number];
type Choices = NonNullable<Step['choices']>;

/** Simulates an operator who runs the steps verbatim and picks among choices at random. */
export class Operator {
  readonly diagnoses: Diagnosis[] = [];
  /** Segments for which one node's records were chosen. */
  readonly decided = new Set<string>();
  readonly #cluster: FaultyCluster;
  readonly #random: Random;
  readonly #fills: string[][] = [];
  readonly #tried = new Set<string>();
  #transcript = '';
  #place: Topology = 'here';
  /** The refreshed metadata differs, and the steps say to start over in that case. */
  #restart = false;

  constructor(cluster: FaultyCluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
  }

  /** All commands run so far, with their output. */
  get transcript(): string {
    return this.#transcript.replaceAll(`${this.#cluster.directory}/`, '');
  }

  /** Whether a command with --fill-lost covered the segment. */
  requestedFill(segment: string): boolean {
    return this.#fills.some((words) => words.includes(segment) || !words.includes('--segment'));
  }

  async begin(place: Topology): Promise<Diagnosis> {
    const { directory, roots } = this.#cluster;
    this.#place = place;
    this.#restart = false;
    const file = join(directory, place === 'here' ? 'cluster.json' : 'apart.json');
    if (place === 'apart') {
      const inventories: string[] = [];
      const rule = { ...DEFAULT_RANGE_RULE, ...(this.#random(2) === 0 && { rangeRecords: 8 }) };
      for (const [node, root] of roots) {
        inventories.push(
          await writeRecordInventory(join(directory, `${node}.json`), [[node, root]], rule),
        );
      }
      writeFileSync(file, JSON.stringify({ inventories, metadata: ['metadata.json'] }));
    }
    return this.#diagnose(`malachi diagnose --cluster ${file}`);
  }

  /** Follows the steps, including those of later diagnoses, until the nodes may be started. */
  async untilStart({ steps }: Diagnosis, round = 1): Promise<void> {
    for (const step of steps) {
      if (step.kind === 'start') return;
      if (step.kind === 'diagnose') {
        expect(round, `the steps do not terminate\n${this.transcript}`).toBeLessThanOrEqual(
          MAX_ROUNDS,
        );
        return this.untilStart(await this.#diagnose(step.commands.join()), round + 1);
      }
      await this.runStep(step);
      if (this.#restart) return this.untilStart(await this.begin(this.#place));
    }
  }

  async runStep({
    kind,
    cause,
    segments,
    commands,
    files = [],
    fetch,
    choices = [],
  }: Step): Promise<void> {
    const printed = await this.#type(commands);
    for (const file of files) {
      const path = file.replace(/^malachi@n\d:/, '');
      cpSync(path, join(commands.join().split(' ').at(-1) ?? '', basename(path)));
    }
    if (fetch) cpSync(fetch.from, fetch.to);
    this.#restart = (kind === 'retake' || kind === 'metadata') && this.#refreshMetadata();
    if (!this.#restart && kind === 'retake' && choices.length === 0)
      this.#restart = this.#moveDeletedByHand(segments);
    if (this.#restart || choices.length === 0) return;
    let valid = choices;
    if (kind === 'decide') {
      const segment = this.#cluster.segments.find(({ name }) => segments.includes(name));
      const outdated = segment?.predecessorOn;
      if (outdated !== undefined) valid = choices.filter(({ when }) => !when.includes(outdated));
      else if (cause === 'not_known' && !printed.includes('conflict')) return;
      else if (segment && !segment.rival) valid = this.#keepingRecords(choices, segment);
      expect(valid, `no choice is a history of ${segments.join()}\n${this.transcript}`).not.toEqual(
        [],
      );
      this.decided.add(segments.join());
    }
    // If a step repeats, the earlier choice did not help. Try another.
    const untried = valid.filter(({ when }) => !this.#tried.has(`${segments.join()} ${when}`));
    const open = untried.length > 0 ? untried : valid;
    const chosen = open[this.#random(open.length)]?.when;
    this.#tried.add(`${segments.join()} ${chosen}`);
    await this.#type(choices.flatMap((choice) => (choice.when === chosen ? choice.commands : [])));
  }

  /** The operator knows that the name was not reused, and so does not choose an empty copy. */
  #keepingRecords(choices: Choices, segment: FaultySegment): Choices {
    const holders = [...this.#cluster.roots].filter((entry) => {
      const oneNode = { ...this.#cluster, roots: new Map([entry]) };
      return survivingRecords(oneNode, segment, 'roots').length > 0;
    });
    const keeping = choices.filter(({ when }) => holders.some(([node]) => when.includes(node)));
    return keeping.length > 0 ? keeping : choices;
  }

  /**
   * A deleted segment on a write quorum looks like a live one that an old snapshot omits, so no step moves it
   * (docs/limits.md). Only the operator knows better. Without such a segment, the steps must offer the move.
   *
   * @returns whether a copy was moved.
   */
  #moveDeletedByHand(names: readonly string[]): boolean {
    const { directory, roots, segments } = this.#cluster;
    const holdersOf = (name: string) => [...roots].filter(([, at]) => existsSync(join(at, name)));
    const deleted = segments.filter((one) => !one.replicaSet.length && names.includes(one.name));
    const replicas = Math.min(...segments.flatMap(({ replicaSet }) => replicaSet.length || []));
    if (!deleted.some(({ name }) => isMajority(holdersOf(name).length, replicas))) return false;
    for (const { name } of deleted)
      for (const [node, root] of holdersOf(name)) {
        const kept = join(directory, 'malachi-kept', 'by-hand', node);
        mkdirSync(kept, { recursive: true });
        renameSync(join(root, name), join(kept, name));
        this.#transcript += `# moved ${name} of ${node} by hand\n`;
      }
    return true;
  }

  /** @returns whether the saved metadata changed. */
  #refreshMetadata(): boolean {
    if (!this.#cluster.mayBeStale) return false;
    const path = join(this.#cluster.directory, 'metadata.json');
    const saved = readFileSync(path);
    writeMetadata(this.#cluster);
    return !saved.equals(readFileSync(path));
  }

  async #type(lines: readonly string[]): Promise<string> {
    const before = this.#transcript.length;
    for (const line of lines) {
      if (line.includes('--fill-lost')) this.#fills.push(line.split(' '));
      const { exitCode, stdout, stderr } = await follow(line, this.#cluster.directory);
      this.#transcript += `$ ${line}\n${stdout}${stderr}`;
      if (exitCode > 1) expect.fail(`exit ${exitCode}: ${stderr}\n${this.transcript}`);
    }
    return this.#transcript.slice(before);
  }

  async #diagnose(line: string): Promise<Diagnosis> {
    const { stdout, stderr } = await follow(`${line} --json`, this.#cluster.directory);
    expect(stdout, stderr).not.toBe('');
    const diagnosis = parseLossless<Diagnosis>(stdout);
    this.#transcript += `$ ${line}\n${needsIn(diagnosis).join('\n')}\n`;
    this.diagnoses.push(diagnosis);
    return diagnosis;
  }
}

export function needsIn({ segments }: Diagnosis): string[] {
  return segments.map(
    ({ segment, copies }) =>
      `${segment}: ${copies.map(({ node, state, need }) => `${node} ${state} ${need}`).join(', ')}`,
  );
}
