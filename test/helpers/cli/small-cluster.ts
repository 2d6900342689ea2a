import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { MIN_FRAME_BYTES, encodeFrame } from '../../../src/format/frame/frame.js';
import { fileStem } from '../../../src/format/layout/names.js';
import { tempDirectory } from '../disk/temp.js';
import { malachi } from './cli.js';
import { threeNodes, type Diagnosis } from './diagnosing.js';

export const NODES = ['n1', 'n2', 'n3'];
export const RECORD_BYTES = 60;

/** Encodes frames of RECORD_BYTES each, from offset `first` up to but excluding `end`. */
export function recordsOf(first: number, end: number, word = 'old'): Buffer {
  return Buffer.concat(
    Array.from({ length: end - first }, (_, n) => {
      const value = Buffer.from(`${word} ${first + n}`.padEnd(RECORD_BYTES - MIN_FRAME_BYTES, '.'));
      return encodeFrame({
        offset: BigInt(first + n),
        timestamp: 1_700_000_000_000n,
        key: null,
        value,
        headers: [],
      });
    }),
  );
}

/** Builds records and corrupts one byte in the record at each given index. */
export function corruptRecords(first: number, end: number, ...places: number[]): Buffer {
  const bytes = recordsOf(first, end);
  for (const at of places) bytes.writeUInt8(1, at * RECORD_BYTES + 40);
  return bytes;
}

/**
 * Three nodes with offsets 0 to 9 in the sealed t-r0-s0 and 10 to 19 in the active t-r0-s1. The
 * primary is n1.
 */
export class SmallCluster {
  readonly cwd = tempDirectory();

  constructor() {
    for (const node of NODES) {
      this.write(node, 0, recordsOf(0, 10));
      this.write(node, 1, recordsOf(10, 20));
    }
    this.writeMetadata();
  }

  log(node: string, segment: number, base = segment * 10): string {
    return join(this.cwd, node, `t-r0-s${segment}`, `${fileStem(BigInt(base))}.log`);
  }

  /** Replaces a copy; `null` removes it. */
  write(node: string, segment: number, bytes: Buffer | null, base?: number): void {
    const path = this.log(node, segment, base);
    rmSync(dirname(path), { recursive: true, force: true });
    if (bytes === null) return;
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, bytes);
  }

  /**
   * Writes the metadata.
   * @param sealed overrides for the sealed segment, or `null` to omit that segment.
   */
  writeMetadata(sealed: object | null = {}): void {
    const replicas = { primary: 'malachi@n1', replica_set: NODES.map((node) => `malachi@${node}`) };
    const first = {
      seq: 0,
      state: 'sealed',
      start_offset: 0,
      length: 10,
      byte_size: 10 * RECORD_BYTES,
      ...replicas,
      ...sealed,
    };
    const second = {
      seq: 1,
      state: 'active',
      start_offset: 10,
      length: null,
      byte_size: null,
      ...replicas,
    };
    const segments = sealed ? [first, second] : [second];
    writeFileSync(
      join(this.cwd, 'metadata.json'),
      JSON.stringify({ name: 't', ranges: [{ seq: 0, segments }] }),
    );
  }

  /** Takes an inventory of each node and returns the matching --inventory options. */
  inventories(): string[] {
    this.run(
      NODES.map(
        (node) => `malachi inventory --records --node malachi@${node}=${node} --out ${node}.json`,
      ),
    );
    return NODES.flatMap((node) => ['--inventory', `${node}.json`]);
  }

  /** Runs a command on the cluster and returns its output with whitespace collapsed. */
  text(command: string, options: readonly string[] = threeNodes): string {
    return this.run([
      ['malachi', command, ...options, '--metadata metadata.json'].join(' '),
    ]).replaceAll(/\s+/g, ' ');
  }

  /** Runs commands and returns their output. Fails the test if malachi exits 2 or higher. */
  run(lines: readonly string[] = [], cwd = this.cwd): string {
    return lines
      .map((line) => {
        const [program = '', ...words] = line.split(' ');
        if (program !== 'malachi') return execFileSync(program, words, { cwd, encoding: 'utf8' });
        const { status, stdout, stderr } = malachi(words, { cwd });
        expect(status, `${line}\n${stderr}`).toBeLessThan(2);
        return stdout;
      })
      .join('');
  }
}

export function kindsOf({ steps }: Diagnosis): string[] {
  return steps.map(({ kind }) => kind);
}
