// Checks that scrub reports no false positives while a writer appends, rolls, seals, deletes,
// backfills and renames. Then corrupts 1,000 bytes in sealed files and expects one pass to find all.
//
// npm run bench -- scrub [SECONDS]   (180)
import { spawn, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { encodeFrame } from '../dist/format/frame/frame.js';
import { Log, segmentFiles } from '../dist/index.js';

const self = fileURLToPath(import.meta.url);
const bin = fileURLToPath(new URL('../bin/malachi.js', import.meta.url));
const CHANGES = 1000;
/** The minimum number of checks for a meaningful result, even on a slow machine. */
const LEAST_CHECKS = 50;

const random = (below) => Math.floor(Math.random() * below);
const newRecord = () => ({
  timestamp: 0n,
  key: null,
  value: Buffer.alloc(random(6000), random(256)),
  headers: [],
});
const frames = (from, count) =>
  Buffer.concat(
    Array.from({ length: count }, (_, n) =>
      encodeFrame({ offset: BigInt(from) + BigInt(n), ...newRecord() }),
    ),
  );

const pause = () => new Promise((resolve) => setTimeout(resolve, 1 + random(4)));

/** Simulates a node's writes to a log directory until killed. */
async function write(root) {
  const open = [];
  const sealed = [];
  const append = (log, count) => {
    for (let n = 0; n < count; n++) log.append(newRecord());
  };
  const seal = (log) => {
    log.seal();
    const path = log.files.at(-1).logPath;
    log.close();
    sealed.push({ directory: log.directory, path, next: log.nextOffset });
  };
  const begin = (directory) =>
    Log.open(directory, {
      segmentBytes: 50_000 + random(200_000),
      preallocBytes: random(2) * 262_144,
      flushCount: 1 + random(50),
    }).log;
  /**
   * Backfill ignores fences. It appends after the last record, in place or through another file.
   */
  const backfill = async (copy) => {
    const count = 1 + random(5);
    const bytes = frames(copy.next, count);
    copy.next += BigInt(count);
    const path = random(2) === 0 ? copy.path : `${copy.path}.new`;
    if (path !== copy.path) fs.copyFileSync(copy.path, path);
    const half = random(bytes.length);
    fs.appendFileSync(path, bytes.subarray(0, half));
    await pause();
    fs.appendFileSync(path, bytes.subarray(half));
    if (path !== copy.path) fs.renameSync(path, copy.path);
  };
  for (let segment = 0; ; await pause()) {
    // Each range has one active segment at a time.
    if (open.length < 3) open.push(begin(join(root, `events-r${segment++}-s0`)));
    for (const log of open) append(log, random(20));
    if (random(10) === 0) seal(open.shift());
    if (sealed.length > 0 && random(3) === 0) await backfill(sealed[random(sealed.length)]);
    if (sealed.length > 20) {
      const [{ directory }] = sealed.splice(random(sealed.length), 1);
      fs.rmSync(directory, { recursive: true });
      if (random(2) === 0) {
        // Recreate the segment with different records.
        const log = begin(directory);
        append(log, 40);
        seal(log);
      }
    }
  }
}

function scrub(root, state) {
  const args = ['scrub', '--json', '--node', `n=${root}`, '--state', state, '--max-rate', '1GiB'];
  const { status, stdout, stderr } = spawnSync(process.execPath, [bin, ...args], {
    encoding: 'utf8',
    maxBuffer: 1 << 28,
  });
  return { status, stderr, answer: JSON.parse(stdout) };
}

function fail(message) {
  console.error(message);
  process.exitCode = 1;
}

async function besideWriter(root, state, seconds) {
  const writer = spawn(process.execPath, [self, 'writer', root], { stdio: 'inherit' });
  const end = Date.now() + seconds * 1000;
  let runs = 0;
  let checked = 0;
  let skipped = 0;
  const isSealed = (name) => name.endsWith('.sealed');
  while (!fs.readdirSync(root, { recursive: true }).some(isSealed)) await pause();
  while ((Date.now() < end || checked < LEAST_CHECKS) && process.exitCode === undefined) {
    const { status, answer } = scrub(root, state);
    runs++;
    checked += answer.files_checked;
    skipped += answer.skipped.length;
    if (status !== 0) fail(JSON.stringify([answer.findings, answer.errors], null, 2));
  }
  if (writer.exitCode !== null) fail('the writer exited early');
  writer.kill();
  await new Promise((resolve) => writer.once('exit', resolve));
  console.log(`${runs} runs beside a writer: ${checked} checks, ${skipped} skipped`);
}

/** Corrupts one byte in each of the selected records. */
function changeBytes(root, state) {
  fs.mkdirSync(root);
  const expected = new Set();
  const changes = [];
  for (let segment = 0; segment < 20; segment++) {
    const directory = join(root, `events-r0-s${segment}`);
    fs.mkdirSync(directory);
    fs.writeFileSync(join(directory, 'SEALED'), '');
    const path = segmentFiles(directory, 0n).logPath;
    const parts = Array.from({ length: (CHANGES / 20) * 3 }, (_, n) => frames(n, 1));
    fs.writeFileSync(path, Buffer.concat(parts));
    let position = 0;
    for (const [n, part] of parts.entries()) {
      if (n % 3 === 1) {
        expected.add(`${path} ${position} ${n}`);
        changes.push([path, position + random(part.length)]);
      }
      position += part.length;
    }
  }
  if (scrub(root, state).status !== 0) fail('expected no finding before the changes');
  for (const [path, at] of changes) {
    const bytes = fs.readFileSync(path);
    bytes[at] ^= 1 + random(255);
    fs.writeFileSync(path, bytes);
  }
  const { status, answer } = scrub(root, state);
  if (status !== 1) fail(`expected exit code 1, found ${status}`);
  const found = answer.findings.filter(({ last_seen_good }) => last_seen_good !== null);
  const reported = new Set(
    found.map(({ path, position, offset }) => `${path} ${position} ${offset}`),
  );
  const missed = [...expected].filter((one) => !reported.has(one));
  if (missed.length > 0) fail(`not found: ${missed.join('\n')}`);
  console.log(
    `${CHANGES} changed bytes: ${CHANGES - missed.length} found, ${reported.size} findings`,
  );
}

if (process.argv[2] === 'writer') {
  await write(process.argv[3]);
} else {
  const place = fs.mkdtempSync(join(tmpdir(), 'malachi-scrub-'));
  try {
    fs.mkdirSync(join(place, 'live'));
    await besideWriter(
      join(place, 'live'),
      join(place, 'live.state'),
      Number(process.argv[2] ?? 180),
    );
    changeBytes(join(place, 'sealed'), join(place, 'sealed.state'));
  } finally {
    fs.rmSync(place, { recursive: true, force: true });
  }
}
