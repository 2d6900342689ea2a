// Measures peak RSS on very large files, minus the RSS of `node -e 0`.
import { spawnSync } from 'node:child_process';
import { closeSync, ftruncateSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { MIB, withDirectory } from './files.mjs';
import { sized } from './size.mjs';

const WANTED_MIB = 150;
const scan = `
  import { withFile } from '${new URL('../dist/disk/file-source.js', import.meta.url).href}';
  import { nodeDisk } from '${new URL('../dist/disk/node-disk.js', import.meta.url).href}';
  import { createKernel } from '${new URL('../dist/format/kernel/create-kernel.js', import.meta.url).href}';
  import { findFrames, sumFrames } from '${new URL('../dist/format/scan/find-frames.js', import.meta.url).href}';
  import { SidecarBuilder } from '${new URL('../dist/format/sidecar/sidecar.js', import.meta.url).href}';
  import { runToEnd, walkSteps } from '${new URL('../dist/format/scan/walk.js', import.meta.url).href}';
  withFile(nodeDisk, process.argv[1], (source) => {
    const options = { baseOffset: 0n, parse: true, sidecar: new SidecarBuilder(4096) };
    const walk = runToEnd(walkSteps(source, createKernel(), options));
    const beyond = runToEnd(sumFrames(findFrames(source, walk.validBytes + 1), 0n));
    console.error(walk.halt + ', ' + walk.state.records + ' records, beyond ' + beyond.frames);
  });`;
const report = 'process.on("exit", () => console.log(process.resourceUsage().maxRSS / 1024));';

/** Creates a sparse file of `size` bytes with data at the given positions. */
function sparse(path, size, pieces) {
  const file = openSync(path, 'w');
  ftruncateSync(file, size);
  for (const [position, bytes] of pieces) writeSync(file, bytes, 0, bytes.length, position);
  closeSync(file);
}

/** Encodes a frame up to its value, with no key or headers. The sparse hole supplies the value. */
function head(payloadBytes, checksum) {
  const bytes = Buffer.alloc(39);
  bytes.write('4d51', 'hex');
  bytes.writeUInt32BE(payloadBytes, 2);
  bytes.writeUInt32BE(checksum, 6);
  bytes.writeUInt32BE(payloadBytes - 29, 31);
  return bytes;
}

function checksumOf(payloadBytes) {
  const zeros = Buffer.alloc(MIB);
  let checksum = crc32(head(payloadBytes, 0).subarray(10));
  for (let left = payloadBytes - 29; left > 0; left -= MIB) {
    checksum = crc32(zeros.subarray(0, Math.min(MIB, left)), checksum);
  }
  return checksum;
}

const GIB = 1024 * MIB;
const record = head(GIB - 10, checksumOf(GIB - 10));
const overlapping = Buffer.alloc(39 * 27_000, head(2 ** 32 - 2, 0).fill(0, 31));
const files = [
  ['a hole of 5 GiB', 5 * GIB, []],
  ['a hole of 5 GiB with one byte at its end', 5 * GIB, [[5 * GIB - 1, Buffer.from('x')]]],
  ['a length of 4 GiB in a file of 5 GiB', 5 * GIB, [[0, head(2 ** 32 - 2, 0)]]],
  ['a length of 4 GiB in a file of 64 MiB', 64 * MIB, [[0, head(2 ** 32 - 2, 0)]]],
  ['a record of 1 GiB', GIB, [[0, record]]],
  [
    'a record of 1 GiB after a corrupt one',
    3 * GIB,
    [
      [0, head(100, 1)],
      [GIB, record],
    ],
  ],
  ['thousands of lengths of 4 GiB in 5 GiB', 5 * GIB, [[0, overlapping]]],
];

function peakMib(code, ...args) {
  const child = spawnSync(process.execPath, ['--input-type=module', '-e', report + code, ...args]);
  if (child.status !== 0) throw new Error(child.stderr.toString());
  return { mib: Number(child.stdout), answer: child.stderr.toString().trim() };
}

const base = peakMib('').mib;
console.log(`node alone: ${base.toFixed(0)} MiB; wanted at most ${WANTED_MIB} MiB more`);
for (const [name, size, pieces] of files.filter(([, size]) => size < sized(Infinity, GIB))) {
  withDirectory((directory) => {
    const path = join(directory, 'measured.log');
    sparse(path, size, pieces);
    const { mib, answer } = peakMib(scan, path);
    console.log(`${name.padEnd(42)} +${(mib - base).toFixed(0).padStart(3)} MiB  ${answer}`);
  });
}
