// Measures how often bit correction or splicing produces a wrong record, by injecting random
// corruption and comparing each result with the original. Arguments: the number of multi-bit trials
// (default 10000000), single-bit trials (100000) and splices (20000).
import { randomBytes, randomInt } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { encodeFrame } from '../dist/format/frame/frame.js';
import { healFrame } from '../dist/format/healing/heal-bits.js';
import { spliceFrame } from '../dist/format/healing/splice.js';
import { memorySource } from '../dist/format/scan/byte-source.js';

const damages = Number(process.argv[2] ?? 10_000_000);
const singles = Number(process.argv[3] ?? 100_000);
const splices = Number(process.argv[4] ?? 20_000);
const OFFSET = 2n ** 53n + 1n;
const PAYLOADS_BYTES = [100, 1024, 4096];

// Use crypto only for the seed. Calling it for every number is too slow.
let state = randomInt(1, 2 ** 31);
function below(limit) {
  state ^= state << 13;
  state ^= state >>> 17;
  state ^= state << 5;
  return (state >>> 0) % limit;
}

function frameOf(payloadBytes) {
  const value = randomBytes(payloadBytes - 29);
  return encodeFrame({ offset: OFFSET, timestamp: 1n, key: null, value, headers: [] });
}

function flip(bytes, bit) {
  bytes[bit >>> 3] ^= 1 << (bit & 7);
}

const column = (value, width) => String(value).padStart(width);

/**
 * Computes each bit's syndrome: the checksum difference caused by flipping that bit. CRCs are
 * linear, so the syndrome of a corruption is the XOR of its bits' syndromes. Correction is only
 * attempted if the result matches the syndrome of a single bit.
 */
function syndromesOf(payloadBytes) {
  const bits = (10 + payloadBytes) * 8;
  const syndromes = new Uint32Array(bits);
  for (let bit = 48; bit < 80; bit++) {
    syndromes[bit] = 1 << (24 - ((bit >>> 3) - 6) * 8 + (bit & 7));
  }
  const zeros = Buffer.alloc(payloadBytes);
  const checksum = crc32(zeros);
  for (let bit = 80; bit < bits; bit++) {
    flip(zeros, bit - 80);
    syndromes[bit] = crc32(zeros) ^ checksum;
    flip(zeros, bit - 80);
  }
  return syndromes;
}

/**
 * Flips `bits` distinct bits, attempts correction, then restores the frame. After `singles` rounds,
 * correction runs only if the flips affect the magic or length, or resemble a single-bit error.
 */
function heal(payloadBytes, rounds, bits, records) {
  const counts = { healed: 0, wrong: 0, ambiguous: 0, none: 0 };
  const syndromes = rounds > singles ? syndromesOf(payloadBytes) : null;
  const known = new Set(syndromes);
  const spare = records === null ? frameOf(payloadBytes) : Buffer.alloc(0);
  const flips = [];
  let frame;
  let bytes;
  for (let n = 0; n < rounds; n++) {
    if (n % 1000 === 0) {
      frame = Buffer.from(frameOf(payloadBytes));
      bytes = Buffer.concat([frame, spare]);
    }
    flips.length = 0;
    const flipCount = bits();
    while (flips.length < flipCount) {
      const bit = below(frame.length * 8);
      if (!flips.includes(bit)) flips.push(bit);
    }
    if (n >= singles && flips.every((bit) => bit >= 48)) {
      const sum = flips.reduce((left, bit) => (left ^ syndromes[bit]) >>> 0, 0);
      if (!known.has(sum)) continue;
    }
    for (const bit of flips) flip(bytes, bit);
    const place = { position: 0, end: bytes.length, offset: OFFSET, records };
    const answer = healFrame(memorySource(bytes), place);
    for (const bit of flips) flip(bytes, bit);
    if (answer.kind !== 'healed') counts[answer.kind]++;
    else counts[frame.equals(answer.frame) ? 'healed' : 'wrong']++;
  }
  return counts;
}

const KINDS = [
  ['1 bit', singles, () => 1, 1],
  ['1 bit, end not known', singles, () => 1, null],
  ['2 bits', damages, () => 2, 1],
  ['3 to 32 bits', damages, () => 3 + below(30), 1],
  ['3 to 32, end not known', damages, () => 3 + below(30), null],
];

console.log(
  'healed bits                 payload    damages   healed  ambiguous  wrong  wrong/10^6   bound',
);
for (const [name, rounds, bits, records] of KINDS) {
  for (const payloadBytes of PAYLOADS_BYTES) {
    const { healed, wrong, ambiguous } = heal(payloadBytes, rounds, bits, records);
    const bound = (((payloadBytes + 8) * 8) / 2 ** 32) * 1e6;
    console.log(
      name.padEnd(26) +
        column(payloadBytes, 9) +
        column(rounds, 11) +
        column(healed, 9) +
        column(ambiguous, 11) +
        column(wrong, 7) +
        column(((wrong / rounds) * 1e6).toFixed(2), 12) +
        column(bound.toFixed(2), 8),
    );
  }
}

/**
 * Overwrites `ranges` ranges of each copy with noise, then splices. A trial counts as `possible` if
 * every byte is intact in at least one copy.
 */
function splice(payloadBytes, rounds, copies, ranges) {
  const counts = { right: 0, wrong: 0, ambiguous: 0, none: 0, possible: 0, combinations: 0 };
  const noise = randomBytes(1024 * 1024);
  let frame;
  for (let n = 0; n < rounds; n++) {
    if (n % 1000 === 0) frame = Buffer.from(frameOf(payloadBytes));
    const versions = Array.from({ length: copies }, () => {
      const bytes = Buffer.from(frame);
      for (let range = 0; range < ranges; range++) {
        const length = 1 + below(Math.min(512, frame.length / 4));
        const from = below(noise.length - length);
        noise.copy(bytes, below(frame.length - length), from, from + length);
      }
      return { bytes, position: 0 };
    });
    const holds = (byte, at) => versions.some(({ bytes }) => bytes[at] === byte);
    if (frame.every(holds)) counts.possible++;
    const answer = spliceFrame(versions, OFFSET);
    counts.combinations += answer.combinations;
    if (answer.kind !== 'spliced') counts[answer.kind]++;
    else counts[frame.equals(answer.frame) ? 'right' : 'wrong']++;
  }
  return counts;
}

console.log(
  '\nspliced records           payload    records  possible  spliced  ambiguous  wrong  combinations   bound/10^6',
);
for (const [copies, ranges] of [
  [2, 1],
  [2, 3],
  [3, 2],
]) {
  for (const payloadBytes of PAYLOADS_BYTES) {
    const counts = splice(payloadBytes, splices, copies, ranges);
    const mean = counts.combinations / splices;
    console.log(
      `${copies} copies, ${ranges} ${ranges === 1 ? 'damage' : 'damages'} each`.padEnd(24) +
        column(payloadBytes, 9) +
        column(splices, 11) +
        column(counts.possible, 10) +
        column(counts.right, 9) +
        column(counts.ambiguous, 11) +
        column(counts.wrong, 7) +
        column(mean.toFixed(1), 14) +
        column(((mean / 2 ** 32) * 1e6).toFixed(4), 13),
    );
  }
}
