// The floor for a cold scan in Node: reads and checksums the files, with one thread per core.
// It parses no frame and lists no directory. The argument is a file of NUL-separated paths.
import { closeSync, openSync, readFileSync, readSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { Worker, isMainThread, workerData } from 'node:worker_threads';
import { crc32 } from '@node-rs/crc32';

const { list, taken } = workerData ?? {
  list: process.argv[2],
  taken: new Int32Array(new SharedArrayBuffer(4)),
};
if (isMainThread)
  for (let thread = 1; thread < availableParallelism(); thread++)
    new Worker(new URL(import.meta.url), { workerData: { list, taken } });

const paths = readFileSync(list, 'utf8').split('\0');
// A large allocation starts 16 bytes into a page. At that offset, the kernel's copy is several times
// slower on some AMD processors, so the block starts at the next cache line.
const PADDING = 48;
const block = Buffer.allocUnsafe(PADDING + 1024 * 1024).subarray(PADDING);
for (let next; (next = Atomics.add(taken, 0, 1)) < paths.length;) {
  const file = openSync(paths[next]);
  let checksum = 0;
  for (let read; (read = readSync(file, block)) > 0;)
    checksum = crc32(block.subarray(0, read), checksum);
  closeSync(file);
}
