import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import { itemAt } from '../../../src/basics/lists.js';
import { pathsBelow } from '../raft/real-volumes.js';
import type { Random } from '../records/random.js';

const FILES = [/names\.dets$/, /meta\.dets$/, /config$/, /\.wal$/, /\.segment$/, /snapshot\.dat$/];

/** Damages one Raft file below `root`, and describes the damage. */
export function damageRaftFile(root: string, random: Random): string {
  const pick = <T>(items: readonly T[]): T => itemAt(items, random(items.length));
  const path = pick(
    pick(FILES.map((kind) => pathsBelow(root, kind)).filter(({ length }) => length)),
  );
  const bytes = readFileSync(path);
  // Most of a table or segment is unused, so aim near the bytes that are in use.
  const used: number[] = [];
  for (let at = 0; at < bytes.length; at++) if (bytes[at] !== 0) used.push(at);
  const at = used.length === 0 ? 0 : Math.max(0, pick(used) - random(4));
  const end = Math.min(bytes.length, at + pick([4, 16, 512]));
  const overwrite = (byteAt: (position: number) => number, stop = end) =>
    writeFileSync(
      path,
      bytes.map((byte, n) => (n >= at && n < stop ? byteAt(byte) : byte)),
    );
  const flipBit = () => overwrite((byte) => byte ^ (1 << random(8)), at + 1);
  const [name, apply] = pick<[string, () => void]>([
    ['bit flipped', flipBit],
    ['bit flipped', flipBit],
    ['bit flipped', flipBit],
    ['byte replaced', () => overwrite(() => random(256), at + 1)],
    [`zeros until ${end}`, () => overwrite(() => 0)],
    [`noise until ${end}`, () => overwrite(() => random(256))],
    ['truncated', () => writeFileSync(path, bytes.subarray(0, at))],
    ['zeros appended', () => writeFileSync(path, Buffer.concat([bytes], bytes.length + 512))],
    ['emptied', () => writeFileSync(path, '')],
    [
      'deleted',
      () =>
        rmSync(path.endsWith('config') && random(2) ? dirname(path) : path, { recursive: true }),
    ],
  ]);
  apply();
  return `${relative(root, path)} at ${at}: ${name}`;
}
