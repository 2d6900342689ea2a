/* Entries are checked and decoded inside the read buffer, between the bytes of their neighbors. */
import ADLER32 from 'adler-32';
import { expect, test } from 'vitest';
import { createWasmKernel } from '../../src/format/kernel/wasm-kernel.js';
import {
  entryKind,
  scanSegment,
  scanWal,
  sliceOf,
  type EntrySink,
} from '../../src/format/raft/log-files.js';
import { RaftFormatError, TermReader } from '../../src/format/raft/term.js';
import { memorySource } from '../../src/format/scan/byte-source.js';
import {
  command,
  compressed,
  noop,
  numbered,
  segmentFile,
  term,
  walFile,
} from '../helpers/raft/encoder.js';
import { CREATE, register } from '../helpers/raft/volumes.js';

const READS: ((reader: TermReader) => unknown)[] = [
  (reader) => reader.read(),
  (reader) => reader.skip(),
  (reader) => reader.smallTupleSize(),
  (reader) => reader.enterTuple('$usr'),
  (reader) => reader.skipEncoded(CREATE),
];

function outcomes(bytes: Buffer, start: number, end: number): unknown[] {
  const results = READS.map((read) => {
    try {
      return read(new TermReader(bytes, start, end));
    } catch (error) {
      if (!(error instanceof RaftFormatError)) throw error;
      return error.message;
    }
  });
  return [entryKind(bytes, start, end), ...results];
}

test.each([
  ['an election', noop(12)],
  ['a short command', CREATE],
  ['a long command', register(0, 0)],
  ['a compressed command', compressed(CREATE)],
])('the bytes after a truncated entry do not complete %s', (_, body) => {
  const entry = term(body);
  const buffer = Buffer.concat([entry, entry]);
  for (let length = 0; length <= entry.length; length++)
    expect(outcomes(buffer, entry.length, entry.length + length)).toEqual(
      outcomes(entry.subarray(0, length), 0, length),
    );
});

test.each([
  ['the highest bytes', () => 255],
  ['varying bytes', (at: number) => (at * at) % 251],
])('the kernel computes the Adler-32 of %s', (_, byteAt) => {
  const kernel = createWasmKernel(2 ** 20);
  const window = kernel?.window ?? new Uint8Array();
  window.forEach((_, at) => (window[at] = byteAt(at)));
  for (const length of [...Array(50).keys(), 5551, 5552, 5553, 11_104, 2 ** 20 - 3])
    expect(kernel?.adler32?.(3, length)).toBe(ADLER32.buf(window.subarray(3, 3 + length)) >>> 0);
});

test.each(['segment', 'WAL'])(
  'verifies a %s with an entry that exceeds the read buffer',
  (layout) => {
    const bodies = [noop(12), command('create_topic', 'x'.repeat(2 ** 20), 8), CREATE];
    const file =
      layout === 'WAL' ? walFile('UID', numbered(bodies)) : segmentFile(numbered(bodies));
    const intactEntries = (): number[] => {
      const lengths: number[] = [];
      const sink: EntrySink = {
        add: (_index, _term, entry) => lengths.push(sliceOf(entry).length),
      };
      if (layout === 'WAL') scanWal(memorySource(file), new Map([['UID', sink]]), true);
      else scanSegment(memorySource(file), sink, 0, true, () => undefined);
      return lengths;
    };
    const lengths = intactEntries();
    expect(lengths.slice(-3)).toEqual(bodies.map((body) => term(body).length));
    file.writeUInt8(file.readUInt8(file.length - 1) ^ 1, file.length - 1);
    expect(intactEntries()).toEqual(lengths.slice(0, -1));
  },
);
