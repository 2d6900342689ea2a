// Repairs one record from a backup archive, and compares the CPU time with that of `tar -t`.
// Usage: node bench/archives.mjs [GIB…]. Requires GNU tar, gzip, zstd and bash.
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { pack } from 'tar-stream';
import { encodeFrame } from '../dist/format/frame/frame.js';
import { MIB, noise, withDirectory } from './files.mjs';
import { MACHINE, bin, newLog, reporter } from './processes.mjs';

const SIZES_GIB = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [0.5, 5];
const SEGMENT_BYTES = 16 * MIB;
const BLOCK_BYTES = 512;
const FORMATS = {
  tar: (bytes) => bytes,
  'tar.gz': (bytes) => gzipSync(bytes),
  'tar.zst': (input) => execFileSync('zstd', ['-q'], { input, maxBuffer: 2 * SEGMENT_BYTES }),
};

/** One preallocated log file. A quarter of each 1 KiB value is pseudorandom hexadecimal. */
function segmentFile() {
  const file = Buffer.alloc(SEGMENT_BYTES);
  const random = noise(4 * MIB);
  for (let offset = 0, at = 0; at + 2048 < file.length; offset++) {
    const id = random.toString('hex', offset * 128, (offset + 1) * 128);
    const value = Buffer.from(`{"id":"${id}"`.padEnd(1024, ',"state":"sent"'));
    const frame = encodeFrame({
      offset: BigInt(offset),
      timestamp: 1n,
      key: null,
      value,
      headers: [],
    });
    file.set(frame, at);
    at += frame.length;
  }
  return file;
}

async function headerOf(segment) {
  const archive = pack();
  const name = `backup/bench-r0-s${segment}/00000000000000000000.log`;
  archive
    .entry({ name, size: SEGMENT_BYTES })
    .on('error', () => undefined)
    .write(Buffer.alloc(1));
  for await (const block of archive.on('error', () => undefined)) return block;
}

/** Compresses the file once and repeats it. A plain archive has holes where no tool reads. */
function writeArchive(path, compress, headers, file) {
  const body = compress(file);
  for (const header of headers) {
    appendFileSync(path, compress(header));
    if (body !== file || header === headers.at(-1)) appendFileSync(path, body);
    else truncateSync(path, statSync(path).size + body.length);
  }
  appendFileSync(path, compress(Buffer.alloc(2 * BLOCK_BYTES)));
}

/** The CPU time includes child processes, such as the decompressor. */
function timed(...command) {
  const args = ['-c', 'TIMEFORMAT="%U %S"; time "$@"', 'bash', ...command];
  const { status, stderr } = spawnSync('bash', args, { encoding: 'utf8' });
  if (status > 1) throw new Error(stderr);
  const lines = stderr.trim().split('\n');
  const [user, system] = lines.pop().split(' ').map(Number);
  return { cpuSeconds: user + system, lastLine: lines.pop() };
}

function usageOf(...args) {
  const { cpuSeconds, lastLine } = timed(process.execPath, reporter, bin, ...args);
  return { cpuSeconds, peakMib: JSON.parse(lastLine).peakMib };
}

const file = segmentFile();
const corrupt = Buffer.from(file).fill(1, 5000, 5010);
console.log(MACHINE);
for (const gib of SIZES_GIB) {
  const count = (gib * 1024 * MIB) / SEGMENT_BYTES;
  const headers = await Promise.all(Array.from({ length: count }, (_, at) => headerOf(at)));
  withDirectory((directory) => {
    const [root, backup, out] = ['node', 'backup', 'out'].map((name) => join(directory, name));
    writeFileSync(newLog(root, count - 1), corrupt);
    writeFileSync(newLog(backup, count - 1), file);
    const measure = (donor) => {
      const usage = usageOf('repair', '--node', `n1=${root}`, '--donor', donor, '--out', out);
      // Fails if the repair wrote nothing.
      rmSync(join(out, `bench-r0-s${count - 1}`), { recursive: true });
      rmSync(out, { recursive: true });
      return usage;
    };
    const report = (name, { cpuSeconds, peakMib }, rest = '') =>
      console.log(`${name}: ${cpuSeconds.toFixed(2)} s, ${peakMib.toFixed(0)} MiB${rest}`);
    report('directory', measure(backup));
    for (const [format, compress] of Object.entries(FORMATS)) {
      const path = join(directory, `backup.${format}`);
      writeArchive(path, compress, headers, file);
      const [usage, seconds] = [measure(path), timed('tar', '-tf', path).cpuSeconds];
      const ratio = (usage.cpuSeconds / seconds).toFixed(2);
      report(`${gib} GiB ${format}`, usage, `; tar -t ${seconds.toFixed(2)} s, ratio ${ratio}`);
      rmSync(path);
    }
  });
}
