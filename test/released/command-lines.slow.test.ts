import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { optionsOf, runLines, type Answered } from '../../scripts/released/lines.mjs';
import { malachi } from '../helpers/cli/cli.js';

interface Recorded {
  /** The flags of every command. */
  readonly options: Readonly<Record<string, readonly string[]>>;
  /** The terms that `explain` accepted. */
  readonly terms: readonly string[];
  readonly lines: readonly Answered[];
}

const released = fileURLToPath(new URL('../../fixtures/released', import.meta.url));
const read = (...path: string[]): string => readFileSync(join(released, ...path), 'utf8');
const recorded = (commit: string): Recorded => JSON.parse(read(commit, 'lines.json')) as Recorded;
const run = (words: string[], cwd: string) => malachi(words, { cwd });

/** Exit codes corrected since a release, with the reason. */
const CORRECTED: Readonly<Record<string, { readonly exit: number; readonly why: string }>> = {
  'compare --json --copies --node a=n1/orders-r0-s0 --node b=n2': {
    exit: 2,
    why: 'a segment directory was mistaken for a log directory, so every copy was reported missing',
  },
  'restore kept': { exit: 0, why: 'a quarantine stands for its entries' },
};

const COMMITS = [
  'a24dc02',
  '00fbef0',
  '0b24f10',
  '0ad1c2e',
  '82c7f2fc',
  '07433049',
  '2dad2622',
  '4bbea59b',
  'd0677d24',
  'ac6370ce',
  'b8c38239',
  'e2e5bbf4',
  '6f418982',
  '2059760c',
  'b78501cc',
];

test.each(COMMITS)('supports every command and flag of %s', (commit) => {
  const today = optionsOf(run);
  for (const [command, flags] of Object.entries(recorded(commit).options)) {
    expect(today[command], command).toEqual(expect.arrayContaining([...flags]));
  }
});

test.each(COMMITS)('explains every term of %s', (commit) => {
  const { stdout } = malachi(['explain', '--json']);
  const { terms } = JSON.parse(stdout) as { terms: { term: string }[] };
  const today = new Set(terms.map(({ term }) => term));
  expect(recorded(commit).terms.filter((term) => !today.has(term))).toEqual([]);
});

test.each(COMMITS)('preserves the exit codes and JSON keys of %s', (commit) => {
  const today = runLines(read(commit, 'lines.txt'), run);
  const { lines } = recorded(commit);
  expect(today.map(({ line }) => line)).toEqual(lines.map(({ line }) => line));
  const broken = lines.flatMap((then, n) => breaksOf(then, today[n] ?? then));
  expect(broken).toEqual([]);
});

function breaksOf(then: Answered, now: Answered): string[] {
  const corrected = CORRECTED[then.line];
  const exit = corrected?.exit ?? then.exit;
  if (now.exit !== exit) return [`${then.line}: exit ${now.exit}, expected ${exit}`];
  if (corrected) return [];
  const breaks: string[] = [];
  const kinds = new Map(now.keys.map((key) => key.split(': ') as [string, string]));
  for (const key of then.keys) {
    const [path = '', expected = ''] = key.split(': ');
    const found = kinds.get(path);
    if (found === undefined) breaks.push(`${path} is missing`);
    else if (!fits(found, expected)) breaks.push(`${path}: ${found}, expected ${expected}`);
  }
  return breaks.map((what) => `${then.line}: ${what}`);
}

/** Whether the current value types are a subset of the released types. Null is always allowed. */
function fits(found: string, expected: string): boolean {
  const known = new Set([...expected.split(' '), 'null']);
  return expected === 'null' || found.split(' ').every((kind) => known.has(kind));
}
