import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { jsonText, sealedJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const SEGMENT = 'orders-r0-s4';
const LOG = '00000000000000000000.log';

/** Encodes a frame without headers, which always ends in at least four zero bytes. */
function frameOf(offset: number, zeros: number): Uint8Array {
  const value = Buffer.concat([Buffer.from(`value ${offset}`), Buffer.alloc(zeros)]);
  const timestamp = 1_700_000_000_001n;
  return encodeFrame({ offset: BigInt(offset), timestamp, key: null, value, headers: [] });
}

function writeMetadata(place: string, frames: readonly Uint8Array[]): string {
  const path = join(place, `${frames.length}.json`);
  const size = { length: frames.length, byte_size: Buffer.concat(frames).length };
  writeFileSync(path, jsonText(topicJson('orders', [sealedJson(4, { start_offset: 0, ...size })])));
  return path;
}

/** Settles a copy of five records at three, so the last two exist only in the quarantine. */
function settledTooEarly(zeros: number) {
  const place = tempDirectory();
  const copy = join(place, 'n1', SEGMENT);
  mkdirSync(copy, { recursive: true });
  const frames = [0, 1, 2, 3, 4].map((offset) => frameOf(offset, zeros));
  writeFileSync(join(copy, LOG), Buffer.concat(frames));
  const node = ['--node', `malachi@n1=${join(place, 'n1')}`];
  const quarantine = join(place, 'kept');
  const early = writeMetadata(place, frames.slice(0, 3));
  const settle = ['settle', ...node, '--partial', '--metadata', early, '--apply'];
  expect(malachi([...settle, '--quarantine', quarantine])).toMatchObject({ status: 0 });
  const [name = ''] = readdirSync(quarantine);
  const metadata = ['--metadata', writeMetadata(place, frames)];
  return { copy, frames, entry: join(quarantine, name), args: [...node, ...metadata] };
}

describe.each([
  ['no zeros', 0],
  ['1,000 zeros', 1000],
  ['more zeros than fit in a read window', 200_000],
])('a quarantine entry whose values end in %s', (_, zeros) => {
  test('supplies all its records to repair', () => {
    const { copy, frames, entry, args } = settledTooEarly(zeros);
    const apply = ['--apply', '--quarantine', join(entry, '..', '..', 'other'), '--json'];
    const { stdout, status } = malachi(['repair', ...args, '--donor', entry, ...apply]);
    expect(parseResult(stdout)).toMatchObject({ summary: { mended: 1 }, errors: [] });
    expect(status).toBe(0);
    expect(readFileSync(join(copy, LOG)).equals(Buffer.concat(frames))).toBe(true);
  });

  test('supplies all its records to salvage and dump', () => {
    const { copy, frames, entry } = settledTooEarly(zeros);
    const piece = join(entry, readdirSync(entry).find((name) => name.startsWith(LOG)) ?? '');
    const out = join(copy, '..', '..', 'piece.log');
    expect(malachi(['salvage', piece, '--out', out])).toMatchObject({ status: 0 });
    expect(readFileSync(out).equals(Buffer.concat(frames.slice(3)))).toBe(true);
    const { stdout } = malachi(['dump', piece, '--format', 'ndjson', '--value', 'none']);
    expect(stdout.trimEnd().split('\n')).toHaveLength(2);
  });
});

test('recovers the last record from a quarantine entry that has no manifest', () => {
  const { entry, args } = settledTooEarly(0);
  rmSync(join(entry, 'manifest.json'));
  const donor = ['--donor', entry, '--segment', SEGMENT];
  const { result } = {
    result: parseResult(malachi(['repair', ...args, ...donor, '--json']).stdout),
  };
  expect(result).toMatchObject({ summary: { mended: 1, incomplete: 0 } });
});
