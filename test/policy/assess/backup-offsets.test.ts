import { expect, test } from 'vitest';
import { offsetsOnlyInBackup } from '../../../src/policy/assess/backup-offsets.js';
import { mergeRanges } from '../../../src/policy/common/offset-ranges.js';
import { unmeasured, type CopyHolding } from '../../../src/policy/model/copy-holding.js';

/** The offsets at which a pattern has one of these characters. */
const offsetsOf = (pattern: string, kinds: string) =>
  mergeRanges(
    [...pattern].flatMap((kind, at) =>
      kinds.includes(kind) ? { first: BigInt(at), last: BigInt(at) } : [],
    ),
  );

/**
 * Each character is one offset. In the backup, `.` is readable, `u` is undecodable, `s` is out of sequence, `x` is
 * corrupt, `c` is a certain record after corruption, and `d` is a doubtful one.
 */
function holdingOf(backup: string): CopyHolding {
  const records = backup.replace(/x.*/, '').length;
  const unreadable = backup.includes('u') && { firstUnreadablePosition: 1 };
  const misplaced = backup.includes('s') && { firstOutOfSequencePosition: 1 };
  const runs = (kind: string) =>
    offsetsOf(backup, kind).map((run) => ({ ...run, discarded: false, doubtful: kind === 'd' }));
  return {
    ...unmeasured('missing'),
    status: 'rot',
    nextOffset: BigInt(records),
    files: [{ baseOffset: 0n, records, size: 9, valid: 9, md5: '', ...unreadable, ...misplaced }],
    ...(backup.includes('x') && { behindDamage: [...runs('c'), ...runs('d')] }),
  } as CopyHolding;
}

// In the replicas, `=` is the record of the backup, and `o` is another one. In the result, `M` is missing and `R` is reused.
test.each<[string, 'active' | 'sealed', string, string, string]>([
  ['an equal backup', 'active', '....', '====', ''],
  ['a longer backup', 'sealed', '....', '==', '  MM'],
  ['reused offsets', 'sealed', '....', '==ooo', '  RR'],
  ['a repaired copy', 'active', '.xdd', '=o==', ''],
  ['certain records after the end', 'sealed', '.xcc', '=', '  MM'],
  ['doubtful records after the end', 'active', '.xdd', '=', '  MM'],
  ['doubtful records after a seal', 'sealed', '.xdd', '=', ''],
  ['doubtful records at reused offsets', 'active', '.xdd', '=ooo', '  RR'],
  ['doubtful records on both sides of the end', 'active', '.xdd', '=oo', '  RM'],
  ['a doubtful last run at reused offsets', 'sealed', '.xdd', '=ooo', '  RR'],
  ['a doubtful run between two corruptions', 'active', '.xdxc', '=oooo', '  R R'],
  ['a doubtful run between two corruptions', 'sealed', '.xdxc', '=oooo', '    R'],
  ['a frame with another offset', 'active', '.s', '=', ''],
  ['an undecodable record after the end', 'active', '.u.', '=', ' MM'],
  ['an undecodable record after a seal', 'sealed', '.u.', '=', ''],
  ['an undecodable record that was repaired', 'active', '.u.', '=o=', ''],
  ['reused offsets after an undecodable record', 'active', '.u.', '=oo', '  R'],
])('lists the records of %s (%s)', (_, state, backup, replicas, expected) => {
  const compared = {
    holding: holdingOf(backup),
    decodable: backup.includes('u') ? offsetsOf(backup, '.') : [],
    differs: offsetsOf(replicas.padEnd(backup.length), 'o '),
  };
  const stored = offsetsOf(replicas, '=o');
  expect(offsetsOnlyInBackup(compared, stored, { isActive: state === 'active' })).toEqual({
    missing: offsetsOf(expected, 'M'),
    reused: offsetsOf(expected, 'R'),
  });
});
