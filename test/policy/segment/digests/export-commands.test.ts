import { expect, test } from 'vitest';
import {
  filesToCopy,
  fileToCopyText,
  remoteRepairCall,
  salvageCommands,
  type SegmentExport,
} from '../../../../src/policy/segment/digests/export-commands.js';
import { commandArgv } from '../../../../src/policy/commands/command-call.js';

const forN2: SegmentExport = {
  segment: 'bills-r0-s1',
  for: 'malachi@n2',
  from: 'malachi@n1',
  reason: 'missing',
  firstOffset: 30n,
  lastOffset: 49n,
  records: 20,
  bytes: 1440,
  directory: '/srv/n1/shard_3/bills-r0-s1',
  fromRoot: '/srv/n1',
};
const run = '20261217T185317.346Z';
const FILE = '/srv/malachi-pieces/bills-r0-s1.30-49.malachi@n1.20261217T185317.346Z.log';

test('exports a range needed by two nodes once, next to the log directory', () => {
  expect(
    salvageCommands({ pieces: [forN2, { ...forN2, for: 'malachi@n3' }], run }).map(commandArgv),
  ).toEqual([
    [
      'malachi',
      'salvage',
      forN2.directory,
      '--from-offset',
      '30',
      '--to-offset',
      '49',
      '--out',
      FILE,
    ],
  ]);
});

test('gives same-named and piped metadata unique names in the transfer directory', () => {
  const shared = ['a/bills.json', 'b/bills.json', '/dev/fd/63'].map((value) => {
    return { flag: '--metadata', value };
  });
  expect(filesToCopy({ pieces: [forN2], run }, shared).map(fileToCopyText)).toEqual([
    'a/bills.json',
    'b/bills.json as 2-bills.json',
    '/dev/fd/63 as metadata.json',
    `malachi@n1:${FILE}`,
  ]);
  const pieces = { pieces: [forN2], run };
  const copy = { node: 'malachi@n2', root: '/data/n2', segment: 'bills-r0-s1', ...pieces };
  const { options = [] } = remoteRepairCall(copy, shared);
  const valuesOf = (name: string): unknown[] =>
    options.flatMap(({ flag, value }) => (flag === name ? [value] : []));
  expect(valuesOf('--metadata')).toEqual([
    '/data/malachi-pieces/bills.json',
    '/data/malachi-pieces/2-bills.json',
    '/data/malachi-pieces/metadata.json',
  ]);
  expect(valuesOf('--donor')).toEqual([FILE.replace('/srv', '/data')]);
  expect(valuesOf('--quarantine')).toEqual(['/data/malachi-quarantine']);
});
