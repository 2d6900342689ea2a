/* The stopped clusters of `fixtures/golden-ordinary`. */
import { mkdirSync, readFileSync, readdirSync, utimesSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { fixturePath } from '../raft/real-volumes.js';
import { select } from '../selection.js';

const ROOT = fixturePath('golden-ordinary');
const BLOCK = 512;

function outagesIn(directory: string): string[] {
  return readdirSync(join(ROOT, directory))
    .filter((name) => name.endsWith('.tar.br'))
    .map((name) => join(directory, basename(name, '.tar.br')));
}

export const ALL_OUTAGES = outagesIn('');

/** One outage of each kind. Unless stated, one of three nodes failed before the others stopped. */
const KINDS = {
  '100-0': 'five nodes, with an overrun',
  '104-0': 'four nodes, with an overrun on an active primary',
  '108-1': 'overruns, short sealed copies and lagging active copies',
  '110-0': 'only short sealed copies',
  '200-0': 'a single node',
  '202-2': 'four nodes, with only lagging active copies',
  '300-2': 'four intact nodes, and an old snapshot that lists expired segments',
  '306-2': 'a lagging active copy, although no node failed',
};

/**
 * One outage of each kind, or all of them in a full run.
 *
 * @param others further outages, in which the calling test reaches other branches of `src`.
 */
export function realOutages(...others: readonly string[]): string[] {
  return select(ALL_OUTAGES, (name) => name in KINDS || others.includes(name));
}

export const SALVAGE_OUTAGES = outagesIn('salvage');

export function unpackOutage(name: string, cwd: string, hasRaft: boolean): void {
  const tar = brotliDecompressSync(readFileSync(join(ROOT, `${name}.tar.br`)));
  for (let at = 0; tar[at];) {
    const header = tar.subarray(at, at + BLOCK);
    const field = (from: number, to: number) =>
      header.toString('utf8', from, to).replaceAll('\0', '');
    const member = join(field(345, 500), field(0, 100));
    const [size, time] = [parseInt(field(124, 136), 8), parseInt(field(136, 148), 8)];
    const bytes = tar.subarray(at + BLOCK, at + BLOCK + size);
    at += BLOCK * (1 + Math.ceil(size / BLOCK));
    if (!hasRaft && member.includes('/ra/')) continue;
    const path = join(cwd, member);
    if (member.endsWith('/')) mkdirSync(path, { recursive: true });
    else writeFileSync(path, bytes);
    utimesSync(path, time, time);
  }
}
