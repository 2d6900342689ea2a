import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import {
  readManifest,
  renderManifest,
  type Manifest,
} from '../../../src/engine/quarantine/quarantine-manifest.js';
import { validateDocument } from '../../helpers/cli/schema.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const manifestOf = (appended: { leftSha256?: string }): Manifest => ({
  operation: 'repair',
  createdAt: '2026-01-01T00:00:00.000Z',
  run: null,
  node: 'malachi@n1',
  segment: 'events-r0-s0',
  logRoot: '/log',
  directory: '/log/events-r0-s0',
  fromByte: 40,
  toByte: 100,
  directoryMade: false,
  files: [
    {
      name: '00000000000000000000.log',
      before: { bytes: 100, leftBytes: 40, piece: null, blankBytes: 60, ...appended },
      after: { bytes: appended.leftSha256 ? 80 : 40, sha256: 'b'.repeat(64) },
    },
  ],
});

function read(text: string): Manifest {
  const entry = tempDirectory();
  writeFileSync(join(entry, 'manifest.json'), text);
  return readManifest(nodeDisk, entry);
}

const APPENDED = manifestOf({ leftSha256: 'a'.repeat(64) });

const VOLUME = { copyStamp: '12:1767225600000000000', logStamp: '2:0', raftNames: ['malachi@n1'] };

describe.each([
  ['a truncation', manifestOf({})],
  ['a marked volume', { ...manifestOf({}), volume: VOLUME }],
  ['an append', APPENDED],
])('the entry of %s', (_, manifest) => {
  const text = renderManifest(manifest);

  test('is written under the second schema', () => {
    expect(JSON.parse(text)).toMatchObject({ schema: 'malachi.quarantine/2' });
    expect(validateDocument('quarantine', JSON.parse(text))).toEqual([]);
    expect(read(text)).toEqual(manifest);
  });

  test('is read alike under the first schema', () => {
    expect(read(text.replace('quarantine/2', 'quarantine/1'))).toEqual(manifest);
  });
});

test('rejects invalid marks, because ignoring them would let the path decide', () => {
  const text = renderManifest({ ...APPENDED, volume: VOLUME }).replace('"2:0"', '2');
  expect(() => read(text)).toThrow('/volume/log_stamp: expected a stamp');
});
