import { join } from 'node:path';
import { expect } from 'vitest';
import { malachi, parseResult } from '../cli/cli.js';
import { schemaViolations } from '../cli/schema.js';
import { frames } from '../clusters/copies.js';
import { SEGMENT, writeActive, writeCopy, type LogSpec } from '../clusters/repair-files.js';
import { tempDirectory } from '../disk/temp.js';

/* Builds three copies of an active segment that starts at 0 and repairs them with the CLI. */

interface Answer {
  segments: {
    absent: string[];
    end_offset: number;
    missing: { first: number; last: number }[];
    copies: { outcome: string; records: number; reason: string | null }[];
  }[];
  summary: Record<string, number>;
}

export const FIRST = '00000000000000000000';
export const blank = (bytes: Buffer): Buffer => Buffer.concat([bytes, Buffer.alloc(4096)]);
/** A partially written record. */
export const torn =
  (next: number, keep = 30) =>
  (bytes: Buffer): Buffer =>
    Buffer.concat([bytes, frames(next, next + 1).subarray(0, keep)]);

export function activeCluster(...copies: (readonly LogSpec[])[]) {
  const place = tempDirectory();
  for (const [n, files] of copies.entries()) writeCopy(join(place, `n${n + 1}`), files);
  const metadata = writeActive(place);
  const directory = (node: string): string => join(place, node, SEGMENT);
  const run = (args: readonly string[], given = ['n1', 'n2', 'n3']) => {
    const nodes = given.flatMap((name) => ['--node', `malachi@${name}=${join(place, name)}`]);
    const kept = ['--quarantine', join(place, 'kept')];
    const all = ['repair', '--json', ...nodes, '--metadata', metadata, ...kept, ...args];
    const { status, stdout, stderr } = malachi(all);
    if (stdout === '') throw new Error(stderr);
    expect(schemaViolations(stdout)).toEqual([]);
    const answer = parseResult<Answer>(stdout);
    const [segment] = answer.segments;
    return { status, segment, outcomes: segment?.copies.map(({ outcome }) => outcome) };
  };
  return { place, directory, run };
}
