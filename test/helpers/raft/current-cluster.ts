/* A cluster of `fixtures/golden-current/raft`, with the state that its running metadata machine reported. */
import { cpSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import adler32 from 'adler-32';
import { expect } from 'vitest';
import { unpackCurrent } from '../advice/current-volumes.js';
import { malachi } from '../cli/cli.js';
import { confirmVolumes } from '../cli/confirm-volumes.js';
import { schemaViolations } from '../cli/schema.js';

type Fields = Readonly<Record<string, unknown>>;

export interface TopicState {
  readonly legal_hold: boolean;
  readonly positions: readonly unknown[];
  readonly ranges: readonly { readonly seq: number; readonly logical_start: number }[];
}

interface TopicDocument {
  readonly name: string;
  readonly legal_hold?: boolean;
  /** Only in `expected.json`. */
  readonly positions?: readonly unknown[];
  readonly consumer_positions?: readonly { group: string; range: number; offset: number }[];
  readonly ranges: readonly (Fields & { seq: number; segments: readonly Fields[] })[];
}

const RANGE_KEYS = ['key_start', 'key_end', 'state', 'parents'];
const SEGMENT_KEYS = [
  ...['seq', 'state', 'start_offset', 'length', 'byte_size'],
  ...['opened_at', 'sealed_at', 'primary', 'replica_set'],
];

const pick = (fields: Fields, keys: readonly string[]): Fields =>
  Object.fromEntries(keys.map((key) => [key, fields[key]]));

/** Keeps the fields that both `expected.json` and a saved topic have, and fills in their defaults. */
function stateOf({
  legal_hold,
  positions,
  consumer_positions = [],
  ranges,
}: TopicDocument): TopicState {
  const saved = consumer_positions.map(({ group, range, offset }) => [group, range, offset]);
  return {
    legal_hold: legal_hold === true,
    positions: (positions ?? saved).toSorted(),
    ranges: ranges.map((range) => ({
      ...pick(range, RANGE_KEYS),
      seq: range.seq,
      logical_start: Number(range['logical_start'] ?? 0),
      segments: range.segments.map((segment) => ({
        ...pick(segment, SEGMENT_KEYS),
        format: segment['format'] ?? 'record',
        lost: segment['lost'] ?? [],
      })),
    })),
  };
}

const WAL_HEADER_BYTES = 5;
/** The checksum, the length, the index and the term. */
const RECORD_HEADER_BYTES = 24;
const IS_KNOWN_WRITER = 1 << 22;

/** Where the entries of an intact WAL are. A writer's first record has its uid. */
export function* entriesOfWal(wal: Buffer): Generator<{ uid: string; start: number; end: number }> {
  const uids = new Map<number, string>();
  for (let at = WAL_HEADER_BYTES; at + 3 + RECORD_HEADER_BYTES < wal.length;) {
    const head = wal.readUIntBE(at, 3);
    const writer = head % IS_KNOWN_WRITER;
    at += 3;
    if (!(head & IS_KNOWN_WRITER)) {
      const uidEnd = at + 2 + wal.readUInt16BE(at);
      uids.set(writer, wal.toString('latin1', at + 2, uidEnd));
      at = uidEnd;
    }
    const start = at + RECORD_HEADER_BYTES;
    at = start + wal.readUInt32BE(at + 4);
    yield { uid: String(uids.get(writer)), start, end: at };
  }
}

export class CurrentCluster {
  readonly cwd: string;
  readonly expected: Record<string, TopicState> = {};

  /** @param name such as `raft/records`. */
  constructor(name: string) {
    this.cwd = unpackCurrent(name);
    for (const [topic, state] of Object.entries(
      this.json<Record<string, TopicDocument>>('expected.json'),
    ))
      this.expected[topic] = stateOf(state);
  }

  get nodes(): string[] {
    return readdirSync(join(this.cwd, 'v')).sort();
  }

  json<T>(path: string): T {
    return JSON.parse(readFileSync(join(this.cwd, path), 'utf8')) as T;
  }

  /** `text` is all the output, without line breaks. */
  run(...args: string[]) {
    const { status, stdout, stderr } = malachi(args, { cwd: this.cwd });
    return { status, stdout, text: `${stderr}${stdout}`.replace(/\s+/g, ' ') };
  }

  saveMetadata() {
    const directories = this.nodes.flatMap((node) => ['--ra-dir', `v/${node}/ra`]);
    return this.run('metadata', ...directories, '--out', 'metadata.json');
  }

  savedState(): Record<string, TopicState> {
    const { topics } = this.json<{ topics: TopicDocument[] }>('metadata.json');
    return Object.fromEntries(topics.map((topic) => [topic.name, stateOf(topic)]));
  }

  state(): Record<string, TopicState> {
    expect(this.saveMetadata().status).toBe(0);
    return this.savedState();
  }

  plan(...options: string[]): string {
    return this.run('diagnose', 'v', '--plan-out', 'plan.json', ...options).text;
  }

  /** Plans, reviews and applies. Returns the output of each step. */
  repair(...options: string[]) {
    const plan = this.plan(...options);
    const review = this.run('apply', 'plan.json', 'v').text;
    expect(schemaViolations(this.run('apply', 'plan.json', 'v', '--json').stdout)).toEqual([]);

    const confirmation = confirmVolumes(join(this.cwd, 'plan.json'));
    const applied = this.run('apply', 'plan.json', 'v', '--apply', '--yes', ...confirmation);
    expect(applied.status, applied.text).toBe(0);
    return { plan, review, steps: applied.text };
  }

  remove(path: string): void {
    rmSync(join(this.cwd, 'v', path), { recursive: true });
  }

  empty(nodes: readonly string[], ...names: string[]): void {
    for (const path of nodes.flatMap((node) => names.map((name) => join(node, name)))) {
      this.remove(path);
      mkdirSync(join(this.cwd, 'v', path));
    }
  }

  restoreBackup(): void {
    for (const node of this.nodes) {
      this.remove(`${node}/ra`);
      cpSync(join(this.cwd, 'backup', node), join(this.cwd, 'v', node, 'ra'), { recursive: true });
    }
  }

  /** Lets `change` edit each entry of every node's WAL in place, and corrects the checksums. */
  changeEntries(change: (entry: Buffer) => void): void {
    for (const node of this.nodes)
      this.changeWal(node, (wal) => {
        for (const { start, end } of entriesOfWal(wal)) {
          change(wal.subarray(start, end));
          // The checksum covers the index and the term too, and precedes the length.
          wal.writeInt32BE(adler32.buf(wal.subarray(start - 16, end)), start - 24);
        }
        return wal;
      });
  }

  /** Changes the only WAL of a node. */
  changeWal(node: string, change: (wal: Buffer) => Buffer): void {
    const directory = join(this.cwd, 'v', node, 'ra');
    const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
    const path = join(directory, String(names.find((name) => name.endsWith('.wal'))));
    writeFileSync(path, change(readFileSync(path)));
  }
}
