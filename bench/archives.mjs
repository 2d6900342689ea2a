// Repairs one record from a backup archive, and compares the time with that of `tar -t`.
// Usage: npm run bench -- archives [GIB…]. Requires GNU tar, gzip, zstd and bash.
//
// The record is in the archive's last member. Memory does not grow with the archive. The times are elapsed
// times beyond that of a repair from a directory. Medians of 3 runs on the EPYC machine, for 1 GiB:
//
//   Archive   Reading  tar -t    Peak memory
//   .tar      0.1 s    < 0.01 s  103 MiB
//   .tar.gz   2.9 s    4.9 s     134 MiB
//   .tar.zst  2.4 s    0.7 s     131 MiB
import { execFileSync } from 'node:child_process';
import { appendFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { pack } from 'tar-stream';
import { encodeFrame } from '../dist/format/frame/frame.js';
import { MIB, median, noise, withDirectory } from './files.mjs';
import { MACHINE, bin, newLog, reporter, timed } from './processes.mjs';
import { sized } from './size.mjs';

const SIZES_GIB = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [0.5, 5];
const SEGMENT_BYTES = 16 * MIB;
const BLOCK_BYTES = 512;
const RUNS = sized(3, 1);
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

function usageOf(...args) {
  const { elapsed, cpu, stderr } = timed([process.execPath, reporter, bin, ...args]);
  return { elapsed, cpu, peakMib: JSON.parse(stderr.split('\n').at(-1)).peakMib };
}

/** Runs the measurements in turn, and returns the medians of each one's figures. */
function mediansOf(...measurements) {
  const runs = Array.from({ length: RUNS }, () => measurements.map((measure) => measure()));
  return measurements.map((_, at) => {
    const medianOf = (key) => median(runs.map((run) => run[at][key]));
    return { elapsed: medianOf('elapsed'), cpu: medianOf('cpu'), peakMib: medianOf('peakMib') };
  });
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
    for (const [format, compress] of Object.entries(FORMATS)) {
      const path = join(directory, `backup.${format}`);
      writeArchive(path, compress, headers, file);
      execFileSync('sync', [path]);
      const [archive, extracted, tar] = mediansOf(
        () => measure(path),
        () => measure(backup),
        () => timed(['tar', '-tf', path]),
      );
      console.log(`${gib} GiB ${format}: ${archive.peakMib.toFixed(0)} MiB`);
      for (const clock of ['elapsed', 'cpu']) {
        const [total, base, listing] = [archive, extracted, tar].map((usage) => usage[clock]);
        console.log(
          `  ${clock}: repair ${total.toFixed(2)} s, from a directory ${base.toFixed(2)} s, ` +
            `tar -t ${listing.toFixed(2)} s, difference / tar -t ${((total - base) / listing).toFixed(2)}`,
        );
      }
      rmSync(path);
    }
  });
}
