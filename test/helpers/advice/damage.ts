/* Random damage to the segments, Raft files and volumes of a stopped cluster. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { filesIn } from '../raft-oracle/files.js';
import { pick } from '../raft-oracle/simulation.js';
import { pathsBelow } from '../raft/real-volumes.js';
import { damageRaftFile } from '../real-ra/raft-damage.js';
import { plainRecords } from '../records/plain-records.js';
import { randomBytes, type Random } from '../records/random.js';
import type { ListedSegment, Volumes } from './volumes.js';

/** Returns the new contents of a file, or `null` to delete it. */
type Edit = (bytes: Buffer, random: Random, path: string) => Buffer | null;

const BLOCKS = [16, 64, 512];

const ANY_FILE: Readonly<Record<string, Edit>> = {
  'torn tail': (bytes, random) => bytes.subarray(0, Math.max(0, bytes.length - 1 - random(150))),
  'zeroed tail': (bytes, random) => bytes.fill(0, Math.max(0, bytes.length - 1 - random(150))),
  'flipped bit': (bytes, random) => {
    const at = random(bytes.length);
    return bytes.fill(bytes.readUInt8(at) ^ (1 << random(8)), at, at + 1);
  },
  'zeroed block': (bytes, random) => overwrite(bytes, random, (size) => Buffer.alloc(size)),
  noise: (bytes, random) => overwrite(bytes, random, (size) => randomBytes(random, size)),
  'missing file': () => null,
};

function overwrite(bytes: Buffer, random: Random, block: (size: number) => Buffer): Buffer {
  block(Number(pick(random, BLOCKS))).copy(bytes, random(bytes.length));
  return bytes;
}

const LOG_FILE: Readonly<Record<string, Edit>> = {
  ...ANY_FILE,
  'lost tail': (bytes, random, path) =>
    bytes.subarray(0, pick(random, plainRecords(path).slice(-6))?.position),
};

/** Appends records that were never acknowledged. */
function withOtherRecords(bytes: Buffer, random: Random, path: string, first: bigint): Buffer {
  const model = plainRecords(path).at(-1)?.bytes;
  const frames = Array.from({ length: 1 + random(3) }, (_, at) =>
    encodeFrame({
      offset: first + BigInt(at),
      timestamp: (model?.readBigUInt64BE(18) ?? 1_700_000_000_000n) + 1n,
      // A key of the same range.
      key: keyOf(model),
      value: Buffer.from(`unacknowledged ${random(1000)}`),
      headers: [],
    }),
  );
  return Buffer.concat([bytes, ...frames]);
}

const keyOf = (frame: Buffer | undefined): Buffer | null =>
  frame?.[26] ? frame.subarray(31, 31 + frame.readUInt32BE(27)) : null;

function editFile(path: string | undefined, edit: Edit, random: Random): void {
  if (path === undefined) return;
  const before = readFileSync(path);
  const bytes = before.length > 0 ? edit(before, random, path) : before;
  if (bytes) writeFileSync(path, bytes);
  else rmSync(path);
}

class Damage {
  readonly done: string[] = [];
  readonly #volumes: Volumes;
  readonly #random: Random;
  #segment: ListedSegment | undefined;

  constructor(volumes: Volumes, random: Random) {
    this.#volumes = volumes;
    this.#random = random;
  }

  /** Often hits the same segment again, so that the faults of its copies interact. */
  segment(): void {
    const random = this.#random;
    const { segments, paths } = this.#volumes;
    const active = segments.filter(({ length }) => length === null);
    if (!this.#segment || random(2))
      this.#segment = pick(random, random(3) || active.length === 0 ? segments : active);
    if (!this.#segment) return;
    const { name, start, length, replicas } = this.#segment;
    const copyOn = (node: string): string => join(String(paths.get(node)), 'log', name);
    const kind = random(10);
    const overrun: Edit = (bytes, _, path) =>
      withOtherRecords(bytes, random, path, BigInt(start + Number(length)));
    const diverge: Edit = (bytes, _, path) => {
      const first = pick(random, plainRecords(path).slice(-3));
      return first
        ? withOtherRecords(bytes.subarray(0, first.position), random, path, first.offset)
        : bytes;
    };
    const extension = length === null ? { 'divergent tail': diverge } : { overrun };
    const [label, edit] =
      kind === 0 ? ['missing copy', null] : this.#anyOf(kind > 2 ? LOG_FILE : extension);
    // The same position on every replica, or a different one on each.
    const shared = random(2) ? random(2 ** 30) : null;
    for (const node of this.#someOf(replicas).filter((one) => existsSync(copyOn(one)))) {
      const positions: Random = shared === null ? random : (below) => shared % below;
      if (edit) editFile(filesIn(copyOn(node), '.log').at(-1), edit, positions);
      else rmSync(copyOn(node), { recursive: true });
      this.done.push(`${node} ${name}: ${label}`);
    }
  }

  raft(): void {
    const random = this.#random;
    const kind = random(8);
    const [label, edit] = this.#anyOf(ANY_FILE);
    for (const [node, volume] of this.#someOf([...this.#volumes.paths])) {
      const wal = pathsBelow(volume, /\.wal$/).at(-1);
      if (kind === 0) {
        rmSync(join(volume, 'ra'), { recursive: true, force: true });
        this.done.push(`${node}: lost ra/`);
      } else if (kind < 3) {
        editFile(wal, edit, random);
        this.done.push(`${node} WAL: ${label}`);
      } else if (wal) this.done.push(`${node} ${damageRaftFile(volume, random)}`);
    }
  }

  /** Replaces a disk, unless it is the last one. */
  volume(): void {
    const used = [...this.#volumes.paths].filter(([, path]) => filesIn(path).length > 0);
    const [node, volume] = pick(this.#random, used) ?? [];
    if (used.length < 2 || volume === undefined) return this.segment();
    for (const path of filesIn(volume)) rmSync(path, { recursive: true });
    this.done.push(`${node}: empty volume`);
  }

  #anyOf(edits: Readonly<Record<string, Edit>>): [string, Edit] {
    return pick(this.#random, Object.entries(edits)) as [string, Edit];
  }

  /** Usually one, but sometimes several or all. */
  #someOf<T>(items: readonly T[]): T[] {
    const [random, first] = [this.#random, this.#random(items.length)];
    const count = [1, 1, 1, 1 + random(items.length), items.length][random(5)];
    return [...items, ...items].slice(first, first + Number(count));
  }
}

/** Damages the volumes in one to five ways, and describes each change. */
export function damageVolumes(volumes: Volumes, random: Random): string[] {
  const damage = new Damage(volumes, random);
  for (let left = 1 + random(3) + random(3); left > 0; left--) {
    const kind = random(16);
    if (kind < 9) damage.segment();
    else if (kind < 15) damage.raft();
    else damage.volume();
  }
  return damage.done;
}
