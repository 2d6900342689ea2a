/* Follows the advice of messages that offer a flag which can discard records. */
import { expect, test } from 'vitest';
import type { CliResult } from '../helpers/cli/standby.js';
import { corrupt, FRAME_BYTES, frames, WRITTEN_AT } from '../helpers/gate/metadata.js';
import { HOSTS, logPath, METADATA, Site } from '../helpers/gate/site.js';

const SEALED = { seq: 0, start: 0, length: 10 };
const NEXT = { seq: 1, start: 10, length: null };

const proseOf = ({ stdout, stderr }: CliResult): string => (stdout + stderr).replace(/\s+/g, ' ');

/** Each host has the log that `logOf` returns as its copy of the first segment. */
function siteWith(logOf: (host: string) => Buffer): Site {
  const site = new Site();
  for (const host of HOSTS) site.write(logPath(host, SEALED), logOf(host));
  return site;
}

test('marks --trust-metadata as a loss if the records are newer than the seal', () => {
  const site = siteWith(() => frames(0, 15, 'stored', WRITTEN_AT + 86_400_000));
  site.writeMetadata([SEALED]);
  const [, line] =
    /DATA LOSS: only if the metadata is current and correct: malachi (.*) $/.exec(
      proseOf(site.run(`settle v ${METADATA}`)),
    ) ?? [];
  expect(site.run(`${line}`).stdout).toContain('Would truncate 3 copies (15 intact records)');
  expect(site.run(`settle v ${METADATA} --json`).stdout).toMatch(
    /DATA LOSS: [^.]*, add --trust-metadata orders-r0-s0"/,
  );
});

test('marks it for a saved batch too, if every node is read', () => {
  const site = siteWith((host) => frames(0, host === 'n1' ? 12 : 10));
  site.writeMetadata([SEALED]);
  site.saveBatch(`v ${METADATA}`);
  for (const host of site.hosts)
    site.write(logPath(host, SEALED), frames(0, 15, 'stored', WRITTEN_AT + 86_400_000));
  expect(proseOf(site.run('settle v --plan batch.json'))).toMatch(/DATA LOSS: .*--trust-metadata/);
});

test('does not mark it if a peer that was not read could confirm the seal', () => {
  const site = siteWith(() => frames(0, 15, 'stored', WRITTEN_AT + 86_400_000));
  site.writeMetadata([SEALED]);
  const prose = proseOf(site.run(`settle v/n1 --partial ${METADATA}`));
  expect(prose).toContain('--trust-metadata orders-r0-s0');
  expect(prose).not.toContain('DATA LOSS');
});

test('explain EMETADATA leads to a diagnosis, which keeps the records after an old seal', () => {
  const site = siteWith(() => frames(0, 15));
  site.writeRaft([SEALED]);
  expect(site.run('settle v --json').stdout).toContain('EMETADATA');
  expect(proseOf(site.run('explain EMETADATA'))).toMatch(
    /malachi diagnose.*DATA LOSS: [^.]*--trust-metadata/,
  );
  expect(site.run('diagnose v --plan-out plan.json').stdout).toContain('--salvage-raft');
  site.run('diagnose v --plan-out plan.json --salvage-raft');
  expect(site.run('apply plan.json --apply --yes').status).toBe(0);
  expect(site.read(logPath('n1', SEALED))).toEqual(frames(0, 15));
});

/** Destroys the second record, so that nothing can reconstruct it. */
const destroyed = (log: Buffer): Buffer =>
  corrupt(log).fill('X', FRAME_BYTES + 10, 2 * FRAME_BYTES);

test('asks for the unread copy that has a lost record, and marks --without as a loss', () => {
  const site = siteWith((host) => (host === 'n3' ? frames(0, 10) : destroyed(frames(0, 10))));
  site.writeMetadata([SEALED]);
  expect(proseOf(site.run(`repair v/n1 v/n2 ${METADATA} --fill-lost`))).toContain(
    'Supply every copy. DATA LOSS: only if that copy is permanently lost, add --without malachi@n3.',
  );
  site.run(`repair v ${METADATA} --fill-lost --apply --yes`);
  expect(site.read(logPath('n1', SEALED))).toEqual(frames(0, 10));
});

test('marks --without as a loss if an active copy was not read', () => {
  const site = siteWith((host) => frames(0, host === 'n1' ? 5 : 10));
  site.writeMetadata([{ ...SEALED, length: null }]);
  expect(proseOf(site.run(`repair v/n1 v/n2 ${METADATA}`))).toMatch(
    /DATA LOSS: [^.]*--without malachi@n3/,
  );
});

test('marks --discard-unproven as a loss if a wrong sealed size prevents placeholders', () => {
  const site = siteWith(() => destroyed(frames(0, 10)));
  site.writeMetadata([SEALED]);
  const metadata = site.read('metadata.json').toString();
  const size = 10 * FRAME_BYTES;
  site.write('metadata.json', metadata.replace(`"byte_size":${size}`, `"byte_size":${size - 30}`));
  expect(proseOf(site.run(`repair v ${METADATA} --fill-lost`))).toMatch(
    /Refresh the metadata\. DATA LOSS: [^.]*--discard-unproven/,
  );
  site.write('metadata.json', metadata);
  site.run(`repair v ${METADATA} --fill-lost --apply --yes`);
  expect(site.read(logPath('n1', SEALED)).subarray(2 * FRAME_BYTES)).toEqual(frames(2, 10));
});

/** The first segment has an unrecoverable record, and a group has committed offset 15 of the active one. */
function siteWithCommit(active: Buffer): Site {
  const site = siteWith(() => destroyed(frames(0, 10)));
  for (const host of HOSTS) site.write(logPath(host, NEXT), active);
  site.writeMetadata([SEALED, NEXT]);
  const positions = '"consumer_positions":[{"group":"g","range":0,"offset":15}],"ranges"';
  site.write('metadata.json', site.read('metadata.json').toString().replace('"ranges"', positions));
  return site;
}

test('advises a reconstruction, and no padding, if the committed record can be reconstructed', () => {
  const flipped = frames(10, 15);
  const at = flipped.lastIndexOf('stored');
  flipped.writeUInt8(flipped.readUInt8(at) ^ 1, at);
  const site = siteWithCommit(flipped);

  const advice = proseOf(site.run(`repair v ${METADATA}`));
  const [, flags] = /can be reconstructed[^.]*\. Add ([^.]*)\./.exec(advice) ?? [];
  expect(advice).not.toContain('--segment orders-r0-s1 --heal-bits --splice --fill-lost');
  // The first segment remains incomplete.
  expect(site.run(`repair v ${METADATA} ${flags} --apply --yes`).status).toBe(1);
  expect(site.read(logPath('n1', NEXT))).toEqual(frames(10, 15));
  expect(site.read(logPath('n1', SEALED))).toEqual(destroyed(frames(0, 10)));
});

test('the advised padding first tries to reconstruct, and fills no other segment', () => {
  const site = siteWithCommit(frames(10, 14));

  const [, flags] =
    /DATA LOSS: if no backup has the records[^.]*: add ([^.]*)\./.exec(
      proseOf(site.run(`repair v ${METADATA}`)),
    ) ?? [];
  expect(flags).toBe('--segment orders-r0-s1 --heal-bits --splice --fill-lost');
  expect(site.run(`repair v ${METADATA} ${flags} --apply --yes`).status).toBe(0);
  expect(site.read(logPath('n1', NEXT)).toString('latin1')).toContain('malachi-repair');
  expect(site.read(logPath('n1', SEALED))).toEqual(destroyed(frames(0, 10)));
});

test('the advised --prefer is marked as a loss, and decides only one segment', () => {
  const valueOf = (host: string) => (host === 'n3' ? 'excess' : 'stored');
  const site = siteWith((host) => frames(0, 10, valueOf(host)));
  for (const host of HOSTS) site.write(logPath(host, NEXT), frames(10, 15, valueOf(host)));
  site.writeMetadata([SEALED, NEXT]);

  const [, flags = ''] =
    /DATA LOSS: [^.]*repair with ([^.]*)\./.exec(proseOf(site.run(`repair v ${METADATA}`))) ?? [];
  const choice = flags.replace('SEGMENT', 'orders-r0-s0').replace('NODE', 'malachi@n3');
  expect(site.run(`repair v ${METADATA} ${choice} --apply --yes`).status).toBe(0);
  expect(site.read(logPath('n1', SEALED))).toEqual(frames(0, 10, 'excess'));
  expect(site.read(logPath('n1', NEXT))).toEqual(frames(10, 15));
});

test('offers a backup on another disk before it offers to confirm --no-quarantine', () => {
  const site = siteWith((host) => frames(0, host === 'n3' ? 15 : 10));
  site.writeMetadata([SEALED]);
  expect(proseOf(site.run(`settle v ${METADATA} --apply --no-quarantine`))).toMatch(
    /--quarantine DIR.*DATA LOSS: [^.]*--yes/,
  );
  expect(site.run(`settle v ${METADATA} --apply --quarantine other`).status).toBe(0);
  site.run('restore other --apply --yes');
  expect(site.read(logPath('n3', SEALED))).toEqual(frames(0, 15));
});

test('explain EFORMAT repairs a malformed marker without --ignore-format, which it marks as a loss', () => {
  const site = siteWith(() => frames(0, 10));
  site.writeMetadata([SEALED]);
  site.write('v/n3/log/malachi.format', 'garbage');
  expect(site.run(`repair v ${METADATA}`).status).toBe(4);
  expect(proseOf(site.run('explain EFORMAT'))).toMatch(
    /from another node.*DATA LOSS: with --ignore-format and --apply/,
  );
  site.write('v/n3/log/malachi.format', site.read('v/n1/log/malachi.format'));
  expect(site.run(`repair v ${METADATA}`).status).toBe(0);
});
