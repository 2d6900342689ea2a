import { cpSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect } from 'vitest';
import { DEFAULT_RANGE_RULE } from '../../../src/policy/holdings/held-range.js';
import type { AilingCluster } from '../clusters/ailing-cluster.js';
import { writeRecords } from '../clusters/inventories.js';
import type { Random } from '../records/random.js';
import type { Diagnosis } from './diagnosing.js';
import { follow, parseLossless } from './following.js';

const MOST_ROUNDS = 3;

/** Whether all log roots are at hand, or each is on a host of its own. */
export type Place = 'here' | 'apart';
type Step = Diagnosis['steps'][number];

/** Somebody who types the steps as they stand, and takes a choice at random. */
export class Operator {
  readonly answers: Diagnosis[] = [];
  /** Segments for which one node's records were chosen. */
  readonly decided = new Set<string>();
  readonly #cluster: AilingCluster;
  readonly #random: Random;
  /** A repair goes on refusing records that do not add up to their seal, so that no start is due. */
  isRefused = false;
  readonly #tried = new Set<string>();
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
    const before = this.#told.length;
    for (const step of steps) {
      if (step.kind === 'start') return;
      if (step.kind === 'diagnose') {
        this.isRefused =
          round > MOST_ROUNDS && /but\s+the\s+metadata\s+records/.test(this.#told.slice(before));
        if (this.isRefused) return;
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
    // Where a step comes again, the choice that was taken has not helped.
    const untried = choices.filter(({ when }) => !this.#tried.has(`${segments.join()} ${when}`));
    const open = untried.length > 0 ? untried : choices;
    const chosen = open[this.#random(open.length)]?.when;
    this.#tried.add(`${segments.join()} ${chosen}`);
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

export function needsIn({ segments }: Diagnosis): string[] {
  return segments.map(
    ({ segment, copies }) =>
      `${segment}: ${copies.map(({ node, state, need }) => `${node} ${state} ${need}`).join(', ')}`,
  );
}
