import { expect, test } from 'vitest';
import { backupMark, isPlainBackup } from '../../../src/policy/volumes/directory-names.js';

test.each([
  ['word', ['n3.bak', 'n3.BAK2', 'n3bak', 'old-n3', 'n3~', 'n3 copy', 'n3.old.20261230']],
  ['word', ['n3.bak-dec30', 'n3_backup_pre_settle']],
  ['date', ['n3-20261230', 'n3.2026-12-30', 'n3_20261230T0815Z', '2026-12-30-n3']],
  [null, ['n3', 'n3-2', 'n30.bak', 'n2.bak', 'n3-cold', 'n3-snapshot', 'n3-new', 'n3-failed']],
  [
    null,
    [
      'n3-restored',
      'n3-restored-from-backup',
      'n3-new-20261230',
      'n3-backup-restored',
      'n3-old-format',
    ],
  ],
])('beside n3, finds the mark %s in %j', (mark, names) => {
  for (const name of names) expect(backupMark(name, 'n3'), name).toBe(mark);
});

test.each([
  [true, ['backup', 'saved', 'log.old', 'malachi_log.bak', 'data-copy', 'backup-20261230']],
  [false, ['old1', 'cold', 'restored', 'data', 'n3.bak', '20261230']],
])('isPlainBackup is %s for %j', (expected, names) => {
  for (const name of names) expect(isPlainBackup(name), name).toBe(expected);
});
