import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { getDefaultHighWaterMark } from 'node:stream';
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { archiveKindOf } from '../../../src/engine/archive/archive-kind.js';
import { chunkStream } from '../../../src/engine/archive/byte-stream.js';
import { unzstd } from '../../../src/engine/archive/decompress.js';
import { layoutOf, tarMembers } from '../../../src/engine/archive/tar-members.js';
import { asZstdFrame } from '../../../src/format/batch/zstd.js';
import { ENDLESS_ZSTD_FRAME } from '../../helpers/clusters/order-batches.js';
import { INTACT, LOG, archiveFixture, tarOf } from '../../helpers/clusters/backups.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const MIB = 2 ** 20;
const TOP = `backup/${'long-name-'.repeat(14)}/${'long-name-'.repeat(14)}`;
const fixture = (name: string): Buffer => readFileSync(archiveFixture(name));

/** Returns the contents of the files and hard links by name. */
async function read(archive: Buffer, extracts = true): Promise<Map<string, Buffer | undefined>> {
  const directory = tempDirectory();
  const path = join(directory, 'backup.tar');
  writeFileSync(path, archive);
  const files = new Map<string, Buffer | undefined>();
  for await (const member of tarMembers(nodeDisk, path, archiveKindOf(nodeDisk, path) ?? 'tar')) {
    if (member.kind === 'hard link') files.set(member.name, files.get(member.target));
    if (member.kind !== 'file' || !extracts) continue;
    const copy = join(directory, `${files.size}`);
    const fd = nodeDisk.open(copy, 'create');
    await member.copyTo(fd).finally(() => nodeDisk.close(fd));
    files.set(member.name, readFileSync(copy));
  }
  return files;
}

test.each([
  'gnu.tar.gz',
  'gnu.tar.zst',
  'gnu-sparse.tar.gz',
  'gnu-pax-0.1.tar.gz',
  'gnu-pax-1.0.tar.gz',
  'bsdtar.tar.gz',
  'bsdtar.tar.zst',
])('reads the long names, hard links and sparse files of %s', async (name) => {
  const holes = Buffer.alloc(MIB);
  for (let run = 0; run < 60; run++) holes.fill('x', run * 16384, run * 16384 + 4096);
  const files = await read(fixture(name));
  expect(files.get('holes.bin')?.equals(holes)).toBe(true);
  for (const day of ['monday', 'tuesday'])
    expect(files.get(`${TOP}/${day}/${LOG}`)?.equals(Buffer.concat([INTACT], MIB))).toBe(true);
});

test('refuses to extract a PAX 0.0 sparse file, but can skip it', async () => {
  const archive = fixture('gnu-pax-0.0.tar.gz');
  await expect(read(archive)).rejects.toThrow('holes.bin is a sparse file in an unsupported');
  expect((await read(archive, false)).has(`${TOP}/tuesday/${LOG}`)).toBe(true);
});

test.each([
  ['overlaps', [0, 6, 4, 4]],
  ['exceeds the file', [95, 10]],
  ['omits stored bytes', [0, 9]],
  ['is incomplete', [0, 10, 20]],
])('refuses a sparse map that %s', (_, numbers) => {
  expect(() => layoutOf('a.log', { size: 100, numbers }, 10)).toThrow('sparse map of a.log');
});

test('refuses a member above 2 GiB before it reads the data', async () => {
  const directory = tempDirectory();
  execFileSync('truncate', ['-s', '3G', join(directory, 'a.log')]);
  const archive = execFileSync('tar', ['-cSf', '-', '-C', directory, 'a.log']);
  await expect(read(archive)).rejects.toThrow('expected a log file of at most 2 GiB');
});

test('reports truncation at any point before the end marker', async () => {
  const archive = await tarOf([
    { name: 'first', data: Buffer.alloc(1024) },
    { name: `${TOP}/second`, data: INTACT },
  ]);
  for (let length = 0; length <= archive.length - 1024; length += 256) {
    for (const extracts of [true, false])
      await expect(read(archive.subarray(0, length), extracts)).rejects.toThrow('is truncated');
  }
});

test.each(['gnu.tar.gz', 'gnu.tar.zst'])('reports that %s is truncated', async (name) => {
  for (const end of [5, 600, -1])
    await expect(read(fixture(name).subarray(0, end), false)).rejects.toThrow('is truncated');
});

test('reports a wrong gzip checksum', async () => {
  const archive = fixture('gnu.tar.gz');
  archive.fill(0, archive.length - 8, archive.length - 4);
  await expect(read(archive, false)).rejects.toThrow('the gzip data is corrupt');
});

test.each([0, 1])('does not take a header overwritten with %d for the end', async (byte) => {
  const archive = await tarOf([{ name: 'first' }, { name: 'second', data: INTACT }]);
  await expect(read(archive.fill(byte, 512, 1024))).rejects.toThrow(
    'header after first is corrupt',
  );
});

test('reads joined archives, gzip members and zstd frames', async () => {
  const parts = await Promise.all(['a', 'b'].map((name) => tarOf([{ name, data: name }])));
  const skippable = Buffer.from('502a4d1802000000ffff', 'hex');
  for (const pieces of [
    parts,
    parts.map((part) => gzipSync(part)),
    parts.flatMap((part) => [skippable, asZstdFrame(part)]),
  ])
    expect([...(await read(Buffer.concat(pieces))).values()].join()).toBe('a,b');
});

test('reads an uncompressed sparse archive', async () => {
  const files = await read(gunzipSync(fixture('gnu-sparse.tar.gz')));
  expect(files.get(`${TOP}/monday/${LOG}`)?.subarray(0, INTACT.length)).toEqual(INTACT);
});

test('decodes highly compressed zstd data only as it is consumed', async () => {
  let blocks = 0;
  async function* endless(): AsyncGenerator<Buffer, void> {
    yield await Promise.resolve(Buffer.from('28b52ffd0038', 'hex'));
    // Each block repeats one byte 128 Ki times.
    for (; ; blocks++) yield Buffer.from('02001078', 'hex');
  }
  const output = chunkStream(unzstd(chunkStream(endless())));
  expect((await output.read(MIB)).equals(Buffer.alloc(MIB / 8, 'x'))).toBe(true);
  expect(await output.skip(64 * MIB)).toBe(true);
  // The decoder queues one buffer of input, and requests more only when it has decoded all of that.
  expect(blocks * 4).toBeLessThanOrEqual(getDefaultHighWaterMark(false));
  await output.close();
});

test.each([
  ['28b52ffd0098', 'window of at most 128 MiB, found 512 MiB'],
  ['28b52ffd013807', 'requires a dictionary'],
])('refuses the zstd frame %s', async (hex, message) => {
  await expect(read(Buffer.from(hex, 'hex'))).rejects.toThrow(message);
});

test('reports a corrupt zstd block', async () => {
  await expect(read(ENDLESS_ZSTD_FRAME)).rejects.toThrow('the zstd data is corrupt');
});

test('reports a wrong zstd checksum', async () => {
  const archive = fixture('gnu.tar.zst');
  archive.fill(0, archive.length - 4);
  await expect(read(archive, false)).rejects.toThrow(/zstd data is corrupt .*checksum/);
});

test('stops decoding zstd data when the reader stops', async () => {
  async function* endless(): AsyncGenerator<Buffer, void> {
    yield await Promise.resolve(Buffer.from('28b52ffd0038', 'hex'));
    for (;;) yield Buffer.from('02001078', 'hex');
  }
  const output = chunkStream(unzstd(chunkStream(endless())));
  expect((await output.read(3)).toString()).toBe('xxx');
  expect(await output.close()).toMatchObject({ done: true });
});
