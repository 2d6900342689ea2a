import { expect, test } from 'vitest';
import { hasOnlyBackups, isBackupOf } from '../../../src/policy/volumes/saved-volumes.js';
import { memoryListing } from '../../helpers/disk/listing.js';

const at = (path: string, node: string | null) => ({
  path: `/backup/v/${path}`,
  nodes: node === null ? [] : [`m@${node}`],
});

test.each([
  // The Raft state decides.
  ['prod/a', 'n1', 'disk1', 'n1', true],
  ['backup/disk1', 'n2', 'disk1', 'n1', false],
  ['disk1/old', 'n2', 'disk1', 'n1', false],
  // The live volume has none.
  ['prod/a', 'n1', 'n1', null, true],
  ['disk1/old', 'n1', 'disk1', null, true],
  ['monday/disk1', 'n1', 'disk1', null, true],
  ['disk1/prod/a', 'n1', 'disk1', null, false],
  ['prod/a', 'n2', 'n1', null, false],
  // The other volume has none.
  ['disk1/keep', null, 'disk1', 'n1', true],
  ['monday/n1', null, 'disk1', 'n1', true],
  ['log', null, 'disk1', 'n1', true],
  ['prod/log', null, 'disk1', 'n1', false],
  // Neither has one.
  ['n1~', null, 'n1', null, true],
  ['n1bak', null, 'n1', null, true],
  ['dataold', null, 'n1', null, true],
  ['monday/n1_before_upgrade', null, 'n1', null, true],
  ['backups/monday/data', null, 'n1', null, true],
  ['restored/data', null, 'n1', null, false],
  ['n10/data', null, 'n1', null, false],
  ['n3/var/lib/malachi', null, 'n1', null, false],
])('%s of node %s, beside %s of node %s, is a backup: %s', (path, node, live, owner, expected) => {
  expect(isBackupOf(at(path, node), at(live, owner))).toBe(expected);
});

const volume = (path: string, node: string) => [`${path}log/t-r0-s0/`, `${path}ra/m@${node}/`];
const LOG_FILE = '00000000000000000000.log';

test.each([
  ['a volume of the live node', 'x', volume('', 'n1'), true],
  ['a volume of another node', 'x', volume('', 'n2'), false],
  ['the volumes of both', 'x', [...volume('a/', 'n1'), ...volume('b/', 'n2')], false],
  ['a log file', 'x', [LOG_FILE], true],
  ['a nested segment', 'x', ['a/b/t-r0-s0/'], true],
  ['a nested log directory with a marker', 'x', ['a/b/t-r0-s0/', 'a/b/malachi.format'], false],
  ['a nested log directory with the usual name', 'x', ['a/log/t-r0-s0/'], false],
  ['a log file above another node', 'x', [LOG_FILE, ...volume('a/b/', 'n2')], false],
  ['a segment above another node', 'old', ['t-r0-s0/', ...volume('a/b/', 'n2')], false],
  ['the files from before a restore', 'n1/before-restore', volume('', 'n2'), true],
  ['unknown contents', 'x', null, false],
])('a folder with %s', (_, path, paths, expected) => {
  const folder = memoryListing(`/backup/v/${path}`, paths);
  expect(hasOnlyBackups(folder, [at('n1', 'n1')])).toBe(expected);
});
