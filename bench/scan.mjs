// Compares scanning and frame resynchronization with one zlib.crc32 pass over the same file. Unlike
// absolute rates, the ratios are comparable across machines.
//
// `npm run bench -- ratios one pass`, medians of 7 runs on the EPYC machine:
//
//   Record frames, 64-byte values                      1.7 GB/s
//   Record frames, 1 KiB values                        3.4 GB/s
//   Search after corruption: random bytes              2.9 GB/s
//   Search: overlapping frames with invalid checksums  0.04 GB/s
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { withFile } from '../dist/disk/file-source.js';
import { nodeDisk } from '../dist/disk/node-disk.js';
import { createKernel } from '../dist/format/kernel/create-kernel.js';
import { readLogFile } from '../dist/format/scan/read-log-file.js';
import { FileContent } from '../dist/format/sidecar/file-content.js';
import { findFrames, sumFrames } from '../dist/format/scan/find-frames.js';
import { SidecarBuilder } from '../dist/format/sidecar/sidecar.js';
import { runToEnd } from '../dist/format/scan/walk.js';
import {
  MIB,
  compare,
  limitPass,
  noise,
  processorMs,
  rateOver,
  withDirectory,
  writeFile,
  writeSegment,
} from './files.mjs';

const kernel = createKernel();

/** Scans a file the way `inspect` does. @param options additional reader options. */
export function scan(path, options) {
  const result = withFile(nodeDisk, path, (source) =>
    runToEnd(
      readLogFile(source, kernel, {
        baseOffset: 0n,
        parse: true,
        sidecar: new SidecarBuilder(4096),
        onUnreadable: () => {
          throw new Error(`${path} has a frame that cannot be read`);
        },
        ...options,
      }),
    ),
  );
  if (result.halt !== 'eof' || result.validBytes !== statSync(path).size) {
    throw new Error(`${path} was not read to its end`);
  }
}

function resync(path) {
  withFile(nodeDisk, path, (source) => runToEnd(sumFrames(findFrames(source, 1), 0n)));
}

function repeated(...bytes) {
  const piece = Buffer.alloc(bytes.length * Math.floor(MIB / bytes.length), Buffer.from(bytes));
  return () => piece;
}

/** Overlapping candidates that all parse: no key, no value, no headers, and megabytes left over. */
function overlapping() {
  const candidate = Buffer.alloc(39);
  candidate.write('4d5100ffffff', 'hex');
  return repeated(...candidate);
}

const scans = [64, 1024, 65536, MIB].map((valueBytes) => ({
  name: `scan, values of ${valueBytes} bytes`,
  make: (path) => writeSegment(path, 256 * MIB, valueBytes),
  run: scan,
  atLeast: { 64: 0.7, 1024: 0.9, 65536: 1 }[valueBytes],
}));

const hashed = {
  name: 'scan, with the content hash of a manifest, values of 64 bytes',
  make: scans[0].make,
  run: (path) => scan(path, { content: new FileContent() }),
};

const resyncs = [
  {
    name: 'search, random bytes',
    make: (path) => writeFile(path, 256 * MIB, (at) => noise(MIB, at + 1)),
    atLeast: 0.3,
  },
  {
    name: 'search, 4D 51 00 FF FF FF again and again',
    make: (path) => writeFile(path, 64 * MIB, repeated(0x4d, 0x51, 0, 0xff, 0xff, 0xff)),
    atLeast: 0.05,
  },
  {
    name: 'search, 4D 51 again and again',
    make: (path) => writeFile(path, 64 * MIB, repeated(0x4d, 0x51)),
    atLeast: 0.05,
  },
  {
    name: 'search, overlapping frames without a checksum',
    make: (path) => writeFile(path, 64 * MIB, overlapping()),
  },
  {
    name: 'search, whole frames with values of 64 bytes',
    make: (path) => writeSegment(path, 64 * MIB, 64),
  },
].map((row) => ({ ...row, run: resync }));

export function* scanning() {
  for (const { name, make, run, atLeast } of [...scans, hashed, ...resyncs]) {
    yield {
      name: `${name}: rate over one pass of the checksum`,
      atLeast,
      measure: () =>
        withDirectory((directory) => {
          const path = join(directory, 'measured.log');
          make(path);
          const { firstMs, secondMs } = compare(
            () => run(path),
            () => limitPass(path),
            processorMs,
          );
          return rateOver(statSync(path).size, firstMs, secondMs);
        }),
    };
  }
}
