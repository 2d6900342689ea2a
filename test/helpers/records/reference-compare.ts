import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { findFramesAfterCorruption } from '../../../src/format/scan/frames-after-corruption.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { createPlainKernel } from '../../../src/format/kernel/plain-kernel.js';
import { readPlainCopy } from './reference-reader.js';

/*
 * A reference implementation of replica comparison. Loads entire files and compares them frame by
 * frame.
 */

/** Hex-encoded frames by offset. */
export type FramesByOffset = ReadonlyMap<bigint, ReadonlySet<string>>;

export function readFramesByOffset(directory: string): FramesByOffset | null {
  const files = existsSync(directory) ? readPlainCopy(directory) : null;
  if (!files) return null;
  const chain = new Map<bigint, Set<string>>();
  const found = new Map<bigint, Set<string>>();
  for (const { base, bytes, valid, records } of files) {
    let offset = BigInt(base);
    for (let at = 0; at < valid; offset++) {
      const end = at + 10 + bytes.readUInt32BE(at + 2);
      add(chain, offset, bytes.subarray(at, end));
      at = end;
    }
    const rest = bytes.subarray(valid);
    if (rest.length === 0 || (rest.length >= 2 && rest.every((byte) => byte === 0))) continue;
    const due = BigInt(base) + BigInt(records);
    const frames = findFramesAfterCorruption(memorySource(bytes), valid, due, createPlainKernel());
    for (const frame of frames) {
      if (typeof frame === 'number') continue;
      add(found, frame.offset, bytes.subarray(frame.position, frame.position + frame.bytes));
    }
  }
  return new Map([...found, ...chain]);
}

function add(held: Map<bigint, Set<string>>, offset: bigint, frame: Buffer): void {
  const frames = held.get(offset) ?? new Set();
  held.set(offset, frames.add(frame.toString('hex')));
}

export interface DifferingRange {
  first: bigint;
  last: bigint;
  nodes: string[];
}

export function differencesOf(
  roots: ReadonlyMap<string, string>,
  segment: string,
): DifferingRange[] {
  const copies = [...roots].flatMap(([node, root]): [string, FramesByOffset][] => {
    const held = readFramesByOffset(join(root, segment));
    return held ? [[node, held]] : [];
  });
  const offsets = [...new Set(copies.flatMap(([, held]) => [...held.keys()]))];
  offsets.sort((a, b) => (a < b ? -1 : 1));
  const runs: DifferingRange[] = [];
  for (const offset of offsets) {
    const traits = copies.map(([, held]) => [...(held.get(offset) ?? [])].sort().join());
    const sizes = traits.map((trait) => traits.filter((other) => other === trait).length);
    const most = Math.max(...sizes);
    const isTie = new Set(traits.filter((_, at) => sizes[at] === most)).size > 1;
    const nodes = copies.map(([node]) => node).filter((_, at) => isTie || sizes[at] !== most);
    if (nodes.length === 0) continue;
    const last = runs.at(-1);
    if (last?.last === offset - 1n && last.nodes.join() === nodes.join()) last.last = offset;
    else runs.push({ first: offset, last: offset, nodes });
  }
  return runs;
}
