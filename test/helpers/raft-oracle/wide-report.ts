/* Prints the history of one trial, and the counts of a batch. */
import { replay, unservedRecords } from './contract.js';
import type { Disks } from './files.js';
import type { Term } from './terms.js';
import { droppedBy, type Outage, type Trial } from './wide-trials.js';

const EXAMPLES = 4;

function show(term: Term): string {
  if (typeof term === 'symbol') return String(term.description).replace('malachi@', '');
  if (typeof term === 'number' && term >= 2 ** 32 && term < 2 ** 40)
    return `epoch ${Math.floor(term / 2 ** 32)}.${term % 2 ** 32}`;
  if (term === null || typeof term !== 'object') return String(term);
  if ('pairs' in term) return `{${term.pairs.map((pair) => pair.map(show).join('=')).join(' ')}}`;
  if (!('tuple' in term)) return `[${term.map(show).join()}]`;
  const [first, second] = term.tuple.map(show);
  if (typeof term.tuple[0] === 'symbol') return String(second);
  const separator = { string: '-r', number: ':' }[typeof term.tuple[0] as string] ?? '-s';
  return `${first}${separator}${second}`;
}

function showCommand({ name, args }: { name: string; args: readonly Term[] }): string {
  if (name === 'register_segment') return [name, ...args.slice(1, 4).map(show)].join(' ');
  return [name, ...args.slice(0, name === 'seal_segment' ? 3 : undefined).map(show)].join(' ');
}

function showDisks(disks: Disks): string[] {
  return [...disks].map(([name, copies]) => {
    const extents = [...copies].map(([node, records]) => {
      const [first, last] = [records[0], records.at(-1)];
      const extent =
        first && last ? `${first.offset}-${last.offset} (${last.end} bytes)` : 'only SEALED';
      return `${node.replace('malachi@', '')}: ${extent}`;
    });
    return `  ${name}  ${extents.join(', ')}`;
  });
}

/** Interleaves the original log with the inserted commands. */
function showLog(outage: Outage): string[] {
  const { original, loss, outcome } = outage;
  const before = replay(original).commands;
  const after = outcome.kind === 'refused' ? [] : replay(outcome.log).commands;
  const dropped = droppedBy(outage);
  const lines: string[] = [];
  let done = 0;
  const insertUpTo = (end: number): void => {
    for (const one of after.slice(done, end))
      lines.push(`      + INSERTED ${showCommand(one)}${one.isAccepted ? '' : ' (refused)'}`);
    done = end + 1;
  };
  for (const command of before) {
    const { index, bytes, isAccepted } = command;
    const isLost = loss.includes(index);
    const at = isLost ? -1 : after.findIndex((one, at) => at >= done && one.bytes.equals(bytes));
    if (at >= 0) insertUpTo(at);
    let mark = isLost ? 'LOST' : '';
    if (dropped.includes(index)) mark = at < 0 ? 'OMITTED' : 'NO EFFECT';
    else if (!isAccepted && after[at]?.isAccepted) mark = 'ACCEPTED';
    const text = `${showCommand(command)}${isAccepted ? '' : ' (refused by the server)'}`;
    lines.push(`${String(index).padStart(5)} ${mark.padStart(10)} ${text}`);
  }
  insertUpTo(after.length);
  return lines;
}

export function describeTrial({ seed, clockError, outages }: Trial): string {
  const lines = outages.flatMap((outage, at) => {
    const { kind, outcome, violations, originalDisks } = outage;
    const isRefused = outcome.kind === 'refused';
    const findings = isRefused ? [] : (outcome.review?.findings ?? []);
    const details = Map.groupBy(violations, ({ invariant }) => invariant);
    return [
      `Seed ${seed}, outage ${at + 1}: ${kind}. The producers' clocks are ${clockError} ms ahead.`,
      ...showLog(outage),
      'Directories:',
      ...showDisks(originalDisks),
      `Outcome: ${isRefused ? `refused: ${outcome.reason}` : outcome.kind}`,
      ...findings.map((one) => `Finding: ${one.kind} ${one.subject}`),
      ...[...details].map(
        ([invariant, all]) => `FAILED ${invariant}: ${all[0]?.detail} (${all.length})`,
      ),
    ];
  });
  return lines.join('\n');
}

/** The loss, the kinds of finding in the review, and what becomes of any unserved record. */
export function summarize({ outcome, ...outage }: Outage): string {
  const loss = `${outage.kind} in ${outage.original.length}`;
  if (outcome.kind === 'refused') return `${loss}: refused`;
  const findings = (outcome.review?.findings ?? []).map(({ kind }) => kind);
  const fates = unservedRecords({ ...outage, log: outcome.log }).map(
    ({ fate }) => `record ${fate}`,
  );
  return `${loss}: ${[...new Set([...findings, ...fates])].join(', ') || 'no finding'}`;
}

function lostHold({ original, loss }: Pick<Outage, 'original' | 'loss'>): boolean {
  return replay(original).commands.some(
    ({ name, index }) => name === 'set_topic_hold' && loss.includes(index),
  );
}

/** Counts trials by result. A trial counts once for each invariant that it violates. */
export class Tally {
  readonly #seeds = new Map<string, { label: string; size: number }[]>();

  add({ seed, outages, isRefusedForClocks }: Trial): void {
    const last = outages.at(-1);
    if (!last) return;
    const { outcome, violations } = last;
    const failures = violations.map(({ invariant }) => `failed: ${invariant}`);
    const keys =
      outcome.kind === 'refused'
        ? [
            'refused',
            `refused: ${outcome.reason}${isRefusedForClocks ? ', because of wrong clocks' : ''}`,
          ]
        : [failures.length > 0 ? 'failed' : 'passed', ...failures];
    const findings = outages.flatMap((one) =>
      one.outcome.kind === 'refused' ? [] : (one.outcome.review?.findings ?? []),
    );
    keys.push(...findings.map(({ kind }) => `with a finding: ${kind}`));
    for (const { outcome, ...outage } of outages)
      if (outcome.kind !== 'refused')
        keys.push(
          ...unservedRecords({ ...outage, log: outcome.log }).map(
            ({ fate }) => `with a record: ${fate}${lostHold(outage) ? ', after a lost hold' : ''}`,
          ),
        );
    const label = outages.length > 1 ? `${seed}(2nd)` : String(seed);
    const size = outages.reduce((sum, { original }) => sum + original.length, 0);
    for (const key of new Set(keys)) {
      if (!this.#seeds.has(key)) this.#seeds.set(key, []);
      this.#seeds.get(key)?.push({ label, size });
    }
  }

  count(result: 'refused'): number {
    return this.#seeds.get(result)?.length ?? 0;
  }

  /** Lists the seeds with the shortest histories first. */
  toString(): string {
    const lines = [...this.#seeds]
      .sort(([a], [b]) => a.localeCompare(b))
      .map(([key, seeds]) => {
        const shortest = seeds.toSorted((a, b) => a.size - b.size).slice(0, EXAMPLES);
        const examples = key.includes(':')
          ? `  [${shortest.map(({ label }) => label).join(' ')}]`
          : '';
        return `${String(seeds.length).padStart(6)} ${key}${examples}`;
      });
    return lines.join('\n');
  }
}
