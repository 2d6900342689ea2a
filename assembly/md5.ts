/*
 * MD5 (RFC 1321) of 8 byte sequences in parallel. Each MD5 step depends on the previous one, so a
 * single sequence leaves most of a core idle. Here each vector contains one word from four
 * sequences, and the steps of two such groups are interleaved.
 *
 * Compile with `npm run build:wasm`. src/format/digest/md5-lanes.ts duplicates these addresses.
 */

/** One vector per step (64), with the step's constant repeated four times. Written by the host. */
const CONSTANTS: i32 = 0;
/** Address (i32) of each sequence's next block. */
const ADDRESSES: i32 = 1024;
/** State words A to D, one vector each, for the first group and then the second. */
const STATES: i32 = 1056;
/** The 16 words of a block, one vector each. The second group starts GROUP bytes later. */
const WORDS: i32 = 1184;
const GROUP: i32 = 256;
/* The four step functions of RFC 1321: b + rotateLeft(a + fn(b, c, d) + word + constant, by). */
function turned(sum: v128, by: i32, b: v128): v128 {
  return i32x4.add(b, v128.or(i32x4.shl(sum, by), i32x4.shr_u(sum, 32 - by)));
}
function f(a: v128, b: v128, c: v128, d: v128, word: v128, by: i32): v128 {
  const chosen = v128.xor(d, v128.and(b, v128.xor(c, d)));
  return turned(i32x4.add(i32x4.add(a, word), chosen), by, b);
}
function g(a: v128, b: v128, c: v128, d: v128, word: v128, by: i32): v128 {
  // The two terms share no bits, so they can be added. `b` is ready last, so its term goes last.
  const early = i32x4.add(i32x4.add(a, word), v128.andnot(c, d));
  return turned(i32x4.add(early, v128.and(b, d)), by, b);
}
function h(a: v128, b: v128, c: v128, d: v128, word: v128, by: i32): v128 {
  return turned(i32x4.add(i32x4.add(a, word), v128.xor(v128.xor(c, d), b)), by, b);
}
function i(a: v128, b: v128, c: v128, d: v128, word: v128, by: i32): v128 {
  return turned(i32x4.add(i32x4.add(a, word), v128.xor(c, v128.or(b, v128.not(d)))), by, b);
}

/** Word `n` of the first group plus the step's constant. */
function word(n: i32, constant: v128): v128 {
  return i32x4.add(v128.load(WORDS + ((n & 15) << 4)), constant);
}
/** Word `n` of the second group plus the step's constant. */
function other(n: i32, constant: v128): v128 {
  return i32x4.add(v128.load(WORDS + ((n & 15) << 4), GROUP), constant);
}

/** Transposes the next blocks of four sequences into one vector per word. */
function toWords(addresses: i32, words: i32): void {
  const from0 = load<i32>(addresses);
  const from1 = load<i32>(addresses, 4);
  const from2 = load<i32>(addresses, 8);
  const from3 = load<i32>(addresses, 12);
  for (let at = 0; at < 64; at += 16) {
    const row0 = v128.load(from0 + at);
    const row1 = v128.load(from1 + at);
    const row2 = v128.load(from2 + at);
    const row3 = v128.load(from3 + at);
    const front01 = v128.shuffle<i32>(row0, row1, 0, 4, 1, 5);
    const front23 = v128.shuffle<i32>(row2, row3, 0, 4, 1, 5);
    const back01 = v128.shuffle<i32>(row0, row1, 2, 6, 3, 7);
    const back23 = v128.shuffle<i32>(row2, row3, 2, 6, 3, 7);
    v128.store(words, v128.shuffle<i64>(front01, front23, 0, 2));
    v128.store(words, v128.shuffle<i64>(front01, front23, 1, 3), 16);
    v128.store(words, v128.shuffle<i64>(back01, back23, 0, 2), 32);
    v128.store(words, v128.shuffle<i64>(back01, back23, 1, 3), 48);
    words += 64;
  }
  store<i32>(addresses, from0 + 64);
  store<i32>(addresses, from1 + 64, 4);
  store<i32>(addresses, from2 + 64, 8);
  store<i32>(addresses, from3 + 64, 12);
}

/** Hashes `blocks` 64-byte blocks of each sequence into its state. */
export function run(blocks: i32): void {
  let a = v128.load(STATES);
  let b = v128.load(STATES, 16);
  let c = v128.load(STATES, 32);
  let d = v128.load(STATES, 48);
  // State of the second group.
  let p = v128.load(STATES, 64);
  let q = v128.load(STATES, 80);
  let r = v128.load(STATES, 96);
  let s = v128.load(STATES, 112);
  for (; blocks > 0; blocks--) {
    toWords(ADDRESSES, WORDS);
    toWords(ADDRESSES + 16, WORDS + GROUP);
    let constants = CONSTANTS;
    let constant: v128;
    for (let n = 0; n < 16; n += 4) {
      constant = v128.load(constants);
      a = f(a, b, c, d, word(n, constant), 7);
      p = f(p, q, r, s, other(n, constant), 7);
      constant = v128.load(constants, 16);
      d = f(d, a, b, c, word(n + 1, constant), 12);
      s = f(s, p, q, r, other(n + 1, constant), 12);
      constant = v128.load(constants, 32);
      c = f(c, d, a, b, word(n + 2, constant), 17);
      r = f(r, s, p, q, other(n + 2, constant), 17);
      constant = v128.load(constants, 48);
      b = f(b, c, d, a, word(n + 3, constant), 22);
      q = f(q, r, s, p, other(n + 3, constant), 22);
      constants += 64;
    }
    for (let n = 1; n < 81; n += 20) {
      constant = v128.load(constants);
      a = g(a, b, c, d, word(n, constant), 5);
      p = g(p, q, r, s, other(n, constant), 5);
      constant = v128.load(constants, 16);
      d = g(d, a, b, c, word(n + 5, constant), 9);
      s = g(s, p, q, r, other(n + 5, constant), 9);
      constant = v128.load(constants, 32);
      c = g(c, d, a, b, word(n + 10, constant), 14);
      r = g(r, s, p, q, other(n + 10, constant), 14);
      constant = v128.load(constants, 48);
      b = g(b, c, d, a, word(n + 15, constant), 20);
      q = g(q, r, s, p, other(n + 15, constant), 20);
      constants += 64;
    }
    for (let n = 5; n < 53; n += 12) {
      constant = v128.load(constants);
      a = h(a, b, c, d, word(n, constant), 4);
      p = h(p, q, r, s, other(n, constant), 4);
      constant = v128.load(constants, 16);
      d = h(d, a, b, c, word(n + 3, constant), 11);
      s = h(s, p, q, r, other(n + 3, constant), 11);
      constant = v128.load(constants, 32);
      c = h(c, d, a, b, word(n + 6, constant), 16);
      r = h(r, s, p, q, other(n + 6, constant), 16);
      constant = v128.load(constants, 48);
      b = h(b, c, d, a, word(n + 9, constant), 23);
      q = h(q, r, s, p, other(n + 9, constant), 23);
      constants += 64;
    }
    for (let n = 0; n < 112; n += 28) {
      constant = v128.load(constants);
      a = i(a, b, c, d, word(n, constant), 6);
      p = i(p, q, r, s, other(n, constant), 6);
      constant = v128.load(constants, 16);
      d = i(d, a, b, c, word(n + 7, constant), 10);
      s = i(s, p, q, r, other(n + 7, constant), 10);
      constant = v128.load(constants, 32);
      c = i(c, d, a, b, word(n + 14, constant), 15);
      r = i(r, s, p, q, other(n + 14, constant), 15);
      constant = v128.load(constants, 48);
      b = i(b, c, d, a, word(n + 21, constant), 21);
      q = i(q, r, s, p, other(n + 21, constant), 21);
      constants += 64;
    }
    a = i32x4.add(a, v128.load(STATES));
    b = i32x4.add(b, v128.load(STATES, 16));
    c = i32x4.add(c, v128.load(STATES, 32));
    d = i32x4.add(d, v128.load(STATES, 48));
    p = i32x4.add(p, v128.load(STATES, 64));
    q = i32x4.add(q, v128.load(STATES, 80));
    r = i32x4.add(r, v128.load(STATES, 96));
    s = i32x4.add(s, v128.load(STATES, 112));
    v128.store(STATES, a);
    v128.store(STATES, b, 16);
    v128.store(STATES, c, 32);
    v128.store(STATES, d, 48);
    v128.store(STATES, p, 64);
    v128.store(STATES, q, 80);
    v128.store(STATES, r, 96);
    v128.store(STATES, s, 112);
  }
}
