// The baseline of raft.mjs: reads every entry below a directory and verifies its checksum.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import ADLER32 from 'adler-32';

function verifySegment(file) {
  const end = 8 + 32 * file.readUInt16BE(6);
  for (let at = 8; at < end; at += 32) {
    const start = file.readUInt32BE(at + 20);
    if (start === 0) return;
    const entry = file.subarray(start, start + file.readUInt32BE(at + 24));
    if (crc32(entry) !== file.readUInt32BE(at + 28)) process.exit(2);
  }
}

function verifyWal(file) {
  for (let at = 5; at < file.length;) {
    at += file[at] & 0x40 ? 3 : 5 + file.readUInt16BE(at + 3);
    const end = at + 24 + file.readUInt32BE(at + 4);
    if (ADLER32.buf(file.subarray(at + 8, end)) !== file.readInt32BE(at)) process.exit(2);
    at = end;
  }
}

const root = process.argv[2];
for (const name of readdirSync(root, { recursive: true })) {
  if (name.endsWith('.segment')) verifySegment(readFileSync(join(root, name)));
  if (name.endsWith('.wal')) verifyWal(readFileSync(join(root, name)));
}
