import { createHash } from 'node:crypto';
import { cpSync, existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { schemaViolations } from '../../helpers/cli/schema.js';

/*
 * States in which stopped nodes can leave an active segment, and the repaired states that the
 * server accepted without errors or loss. See fixtures/golden-level/README.md.
 */

const golden = join(fixtures, 'golden-level');
const metadata = join(golden, 'metadata.json');
const NODES = ['n1', 'n2', 'n3'];

interface Expected {
  readonly outcome: 'level' | 'differ';
  readonly changed: readonly string[];
  readonly ends_after: Record<string, number>;
}

interface Answer {
  readonly segments: {
    readonly end_offset: number;
    readonly copies: { readonly outcome: string; readonly quarantine: string | null }[];
  }[];
}

function repairIn(place: string, ...options: string[]) {
  const nodes = NODES.flatMap((name) => ['--node', `malachi@${name}=${join(place, name)}`]);
  const kept = ['--quarantine', join(place, 'kept')];
  const args = ['repair', ...nodes, '--metadata', metadata, ...kept, '--json', ...options];
  const { status, stdout, stderr } = malachi(args);
  if (stdout === '') throw new Error(stderr);
  expect(schemaViolations(stdout)).toEqual([]);
  return { status, answer: parseResult<Answer>(stdout) };
}

/** Lists the files of a log directory with their sizes and digests. */
function stateOf(root: string): string[] {
  const names = readdirSync(root, { recursive: true, encoding: 'utf8' }).sort();
  return names.flatMap((name) => {
    if (name.endsWith('.manifest')) return [];
    if (statSync(join(root, name)).isDirectory()) return [];
    const bytes = readFileSync(join(root, name));
    return `${name} ${bytes.length} ${createHash('sha256').update(bytes).digest('hex')}`;
  });
}

const statesIn = (place: string) => NODES.map((name) => stateOf(join(place, name)));

const cases = readdirSync(golden, { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => {
    const text = readFileSync(join(golden, name, 'expected.json'), 'utf8');
    return { name, expected: JSON.parse(text) as Expected };
  });

describe('copies of an active segment', () => {
  test.each(cases)('$name: reach the state that the server accepts', ({ name, expected }) => {
    const place = tempDirectory();
    cpSync(join(golden, name, 'before'), place, { recursive: true });
    const before = statesIn(place);
    const isLost = name === 'lost-everywhere';
    const { status, answer } = repairIn(place, '--apply', ...(isLost ? ['--fill-lost'] : []));
    const outcomes = answer.segments.flatMap(({ copies }) => copies.map(({ outcome }) => outcome));
    if (expected.outcome === 'differ') {
      expect([status, outcomes]).toEqual([1, ['conflict', 'conflict', 'conflict']]);
      expect(statesIn(place)).toEqual(before);
      return;
    }
    expect([status, answer.segments[0]?.end_offset]).toEqual([0, expected.ends_after['n1']]);
    for (const [at, node] of NODES.entries()) {
      const after = join(golden, name, 'after', node);
      const isChanged = expected.changed.includes(node);
      expect([node, outcomes[at]]).toEqual([
        node,
        isLost ? 'filled' : isChanged ? 'mended' : 'whole',
      ]);
      expect(existsSync(after)).toBe(isChanged);
      const wanted = isChanged ? stateOf(after) : before[at];
      expect([node, stateOf(join(place, node))]).toEqual([node, wanted]);
    }
    const again = repairIn(place);
    expect(again.status).toBe(0);
    const entries = answer.segments.flatMap(({ copies }) =>
      copies.flatMap((c) => c.quarantine ?? []),
    );
    expect(malachi(['restore', ...entries, '--apply', '--yes']).status).toBe(0);
    expect(statesIn(place)).toEqual(before);
  });
});
