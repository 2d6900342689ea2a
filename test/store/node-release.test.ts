import { globSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { probeFile } from '../../src/engine/reading/probe.js';
import { readCopiesSteps } from '../../src/engine/reading/read-copies.js';
import { sumUpCopy } from '../../src/engine/reading/sum-up-copy.js';
import { runToEnd } from '../../src/format/scan/walk.js';
import { namedRules } from '../../src/format/server-rules.js';
import { encodeManifest } from '../../src/format/sidecar/file-manifest.js';
import { Log } from '../../src/store/log/log.js';
import { lastSealedFirst, possibleRules, rulesOfCopy } from '../../src/store/node-release.js';
import { segmentFiles } from '../../src/store/segment-files.js';
import { SegmentStore } from '../../src/store/segment-store.js';
import { flipBit, orderBatch, orderFrames } from '../helpers/clusters/order-batches.js';
import { newRecord } from '../helpers/clusters/store.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { unpackCurrent } from '../helpers/advice/current-volumes.js';

const STEM = '00000000000000000000';
const marker = (format: number, release: string) =>
  `format=${format}\nwritten_by=${release}\nrequires=0.12.0\n`;

function manifest(version: 1 | 3): Uint8Array {
  const expiry = version === 3 ? { stamped: 0n, latest: 0n } : null;
  const totals = { isBatch: false, records: 1n, logicalBytes: 39n, hash: 0, storedBytes: 39 };
  return encodeManifest({ ...totals, expiry });
}

interface Volume {
  readonly marker?: string;
  /** Of the segment before the copy. */
  readonly manifest?: Uint8Array;
  readonly log?: Uint8Array;
}

/** Returns the directory of the active segment `t-r0-s1`. */
function copyOn(volume: Volume): string {
  const root = tempDirectory();
  for (const name of ['t-r0-s0', 't-r0-s1']) mkdirSync(join(root, name));
  if (volume.marker) writeFileSync(join(root, 'malachi.format'), volume.marker);
  if (volume.manifest) writeFileSync(join(root, `t-r0-s0/${STEM}.manifest`), volume.manifest);
  if (volume.log) writeFileSync(join(root, `t-r0-s1/${STEM}.log`), volume.log);
  return join(root, 't-r0-s1');
}

test.each([
  ['0.9.0', '0.0.0'],
  ['0.25', '0.9.1'],
  ['0.26', '0.26.0'],
  ['0.28.2', '0.26.0'],
  ['0.28', '0.28.3'],
  ['0.29.0', '0.28.3'],
  ['0.29.1', '0.29.1'],
  ['0.29', '0.29.2'],
  ['v0.30.0-rc1', '0.30.0'],
  ['1.0', '0.30.0'],
  ['older', '0.0.0'],
  ['newer', '0.26.0'],
])('%s has the rules since %s', (release, since) => {
  expect(namedRules(release).since).toBe(since);
});

test('rejects rules that name no release', () => {
  expect(() => SegmentStore.open(segmentFiles(copyOn({}), 0n), { rules: 'latest' })).toThrow(
    'rules must be a release such as 0.30, found latest',
  );
});

test.each<[string, Volume, string, string]>([
  ['no evidence', {}, '0.0.0', '0.0.0'],
  ['a corrupt marker', { marker: 'garbage' }, '0.0.0', '0.0.0'],
  ['a marker without a release', { marker: marker(1, 'dev') }, '0.9.1', '0.9.1'],
  ['format 2', { marker: marker(2, '0.22.0') }, '0.26.0', '0.26.0'],
  ['format 3', { marker: marker(3, '0.22.0') }, '0.30.0', '0.30.0'],
  ['written_by', { marker: marker(1, '0.30.0') }, '0.30.0', '0.9.1'],
  ['a manifest of version 1', { manifest: manifest(1) }, '0.26.0', '0.0.0'],
  ['a corrupt manifest', { manifest: manifest(3).subarray(1) }, '0.26.0', '0.0.0'],
  ['an upgrade', { marker: marker(2, '0.28.4'), manifest: manifest(3) }, '0.30.0', '0.26.0'],
])('chooses the rules for %s', (_, volume, proven, oldestPossible) => {
  const copy = copyOn(volume);
  expect(rulesOfCopy(nodeDisk, copy)().since).toBe(proven);
  expect(possibleRules(nodeDisk, copy)[0]?.since).toBe(oldestPossible);
});

test('searches the last sealed segment of each range first', () => {
  const names = ['a-r0-s10', 'a-r0-s8', 'a-r0-s9', 'b-r0-s0', 'b-r0-s1', 'malachi.format'];
  expect(lastSealedFirst(names)).toEqual(['a-r0-s9', 'b-r0-s0', 'a-r0-s8', 'a-r0-s10', 'b-r0-s1']);
});

test('searches a log directory once', () => {
  const copy = copyOn({ manifest: manifest(3) });
  const listed: string[] = [];
  const readDirectory = (path: string) => {
    listed.push(path);
    return nodeDisk.readDirectory(path);
  };
  const disk = { ...nodeDisk, readDirectory };

  rulesOfCopy(disk, copy)();
  listed.length = 0;

  expect(rulesOfCopy(disk, copy)().since).toBe('0.30.0');
  expect(listed).toEqual([copy]);
});

describe('identical copies whose second record has an increased length', () => {
  const log = flipBit(orderFrames(0, 5), orderFrames(0, 1).length + 2);

  test('get the class of their own node, and are at risk unless no release that discards can start', () => {
    const markers = [marker(1, '0.28.4'), marker(1, '0.30.0'), marker(3, '0.30.0')];
    const paths = markers.map((text) => copyOn({ marker: text, log }));

    const { copies } = runToEnd(readCopiesSteps(nodeDisk, { paths, endOffset: null }));

    expect(copies.map((copy) => sumUpCopy(nodeDisk, copy).holding)).toMatchObject([
      { status: 'torn', behindDamage: [{ first: 2n, last: 4n, discarded: true }] },
      { status: 'rot', behindDamage: [{ first: 2n, last: 4n, discarded: true }] },
      { status: 'rot', behindDamage: [{ first: 2n, last: 4n, discarded: false }] },
    ]);
  });
});

test.each([
  ['0.28.4', true],
  ['0.30.0', false],
])(
  'the size probe of %s counts a batch with a damaged magic by its size: %s',
  (release, bySize) => {
    const log = flipBit(orderBatch(0, 3), 1);
    const path = join(copyOn({ marker: marker(2, release), log }), `${STEM}.log`);
    const file = { path, baseOffset: 0n, sealed: false, indexed: false, manifested: false };
    expect(probeFile(nodeDisk, file)).toBe(bySize ? log.length : 0);
  },
);

test.each([
  ['0.28.2', true],
  ['0.28.3', false],
])("the store's recovery for %s extends a file: %s", (release, isExtended) => {
  const log = orderFrames(0, 2);
  const files = segmentFiles(copyOn({ marker: marker(1, release), log }), 0n);
  const { store } = SegmentStore.recover(files, { preallocBytes: 4096 });
  expect(statSync(files.logPath).size).toBe(isExtended ? 4096 : log.length);

  store.append(newRecord('a'));
  store.sync();
  expect(statSync(files.logPath).size).toBe(4096);

  store.close();
  expect(SegmentStore.verify(files)).toMatchObject({ kind: 'ok', records: 3 });
});

describe('a last file without records', () => {
  test('is truncated by a fence, and not sealed', () => {
    const directory = copyOn({});
    const { log } = Log.open(directory, { preallocBytes: 4096 });
    log.seal();
    log.close();

    const names = nodeDisk.readDirectory(directory).map(({ name }) => name);
    expect(names).toEqual([`${STEM}.log`, 'SEALED']);
    expect(readFileSync(join(directory, `${STEM}.log`))).toHaveLength(0);
  });

  test.each<[string, Uint8Array | null, string]>([
    ['no manifest', null, 'appended'],
    ['a manifest that counts records', manifest(3), 'refused'],
    ['a corrupt manifest', Buffer.from('MLMF'), 'refused'],
  ])('that is sealed is taken over only without evidence of a loss: %s', (_, bytes, kind) => {
    const directory = copyOn({ log: Buffer.alloc(0) });
    writeFileSync(join(directory, `${STEM}.sealed`), '');
    if (bytes) writeFileSync(join(directory, `${STEM}.manifest`), bytes);

    const { log } = Log.open(directory);
    expect(log.append(newRecord('a')).kind).toBe(kind);
    log.close();

    expect(nodeDisk.readDirectory(directory)).toHaveLength(bytes ? 3 : 1);
  });
});

describe('the machine version, without a marker or a manifest', () => {
  function rulesIn(archive: string, change?: (wal: string) => void): string {
    const cwd = unpackCurrent(archive);
    const find = (pattern: string) => globSync(join(cwd, 'v/n1', pattern));
    for (const path of [...find('log/malachi.format'), ...find('log/*/*.manifest')]) rmSync(path);
    if (change) for (const wal of find('ra/*/*.wal')) change(wal);
    return rulesOfCopy(nodeDisk, join(cwd, 'v/n1/log/t-r0-s0'))().since;
  }

  test.each([
    ['whole-0.30/one-clean', '0.30.0'],
    ['raft-0.30/pinned', '0.29.2'],
    ['boot/single', '0.26.0'],
  ])('of %s proves %s', (archive, release) => {
    expect(rulesIn(archive)).toBe(release);
  });

  test('is also found in the segment files, after a restart', () => {
    expect(rulesIn('raft-0.30/pinned', (wal) => writeFileSync(wal, ''))).toBe('0.29.2');
  });

  test('proves nothing if the Raft log is corrupt', () => {
    expect(rulesIn('whole-0.30/one-clean', (wal) => writeFileSync(wal, 'garbage'))).toBe('0.0.0');
  });
});
