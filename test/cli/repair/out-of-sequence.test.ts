import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { frames } from '../../helpers/clusters/copies.js';
import {
  SEGMENT,
  writeActive,
  writeCopy,
  writeSealed,
} from '../../helpers/clusters/repair-files.js';
import { storedBytes } from '../../helpers/operations/repairing.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

/*
 * Nodes count records by position. If frames carry the wrong offsets, a record can be missing
 * although the size and count are correct.
 */

interface Diagnosis {
  segments: { copies: { node: string; state: string; need: string }[] }[];
  steps: { kind: string; nodes: string[]; loses?: object[] }[];
}

const NODES = ['n1', 'n2', 'n3'];

/** Record 13 is duplicated and record 19 is missing. */
const doubled = () => Buffer.concat([frames(0, 14), frames(13, 19)]);

function clusterOf(damage: Record<string, () => Buffer>, sealed: boolean) {
  const place = tempDirectory();
  for (const name of NODES) {
    const spec = { from: 0, to: 20, ...(damage[name] && { damage: damage[name] }) };
    writeCopy(join(place, name), [spec]);
  }
  const metadata = sealed ? writeSealed(place, 0, 20) : writeActive(place);
  const nodes = NODES.flatMap((name) => ['--node', `malachi@${name}=${join(place, name)}`]);
  return { place, nodes, metadata: ['--metadata', metadata] };
}

function diagnose(args: readonly string[]): Diagnosis & { status: number | null } {
  const { status, stdout } = malachi(['diagnose', '--json', ...args]);
  return { ...parseResult<Diagnosis>(stdout), status };
}

const statesOf = ({ segments }: Diagnosis) =>
  segments.flatMap(({ copies }) =>
    copies.map(({ node, state, need }) => `${node} ${state} ${need}`),
  );

describe('a copy with a duplicate record', () => {
  test('is corrupt even if all replicas match, from log directories and from inventories', () => {
    const all = { n1: doubled, n2: doubled, n3: doubled };
    const { place, nodes, metadata } = clusterOf(all, true);
    const expected = NODES.map((name) => `malachi@${name} damaged keep`);
    expect(statesOf(diagnose([...nodes, ...metadata]))).toEqual(expected);
    const inventory = join(place, 'inventory.json');
    writeFileSync(inventory, malachi(['inventory', '--records', ...nodes]).stdout);
    expect(statesOf(diagnose(['--inventory', inventory, ...metadata]))).toEqual(expected);
  });

  test('is not truncated by settle, and is repaired from an intact copy', () => {
    const longer = () => Buffer.concat([frames(0, 14), frames(13, 20)]);
    const { place, nodes, metadata } = clusterOf({ n2: longer }, true);
    const apply = ['--apply', '--quarantine', join(place, 'kept')];
    const { stdout } = malachi(['settle', '--json', ...nodes, ...metadata, ...apply]);
    expect(parseResult<{ results: object[] }>(stdout).results).toMatchObject([
      { replica: 'malachi@n2', outcome: 'damaged', dropped_bytes: 0 },
    ]);
    expect(storedBytes(join(place, 'n2', SEGMENT)).equals(longer())).toBe(true);
    malachi(['repair', ...nodes, ...metadata, ...apply]);
    expect(storedBytes(join(place, 'n2', SEGMENT)).equals(frames(0, 20))).toBe(true);
  });
});

test('does not resync from an active copy that has the records of another segment', () => {
  const { nodes, metadata } = clusterOf({ n3: () => frames(100, 140) }, false);
  const found = diagnose([...nodes, ...metadata]);
  expect(statesOf(found)).toEqual([
    'malachi@n3 damaged repair',
    'malachi@n1 good nothing',
    'malachi@n2 good nothing',
  ]);
  const start = found.steps.find(({ kind }) => kind === 'start');
  expect(start?.nodes).toEqual(['malachi@n1', 'malachi@n2', 'malachi@n3']);
  expect(start?.loses ?? []).toEqual([]);
});
