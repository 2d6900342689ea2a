import { expect, test } from 'vitest';
import { sortBackupOffsets } from '../../../../src/policy/segment/assess/backup-offsets.js';
import { mergeRanges } from '../../../../src/basics/offset-ranges.js';
import { unmeasured, type CopyHolding } from '../../../../src/policy/segment/model/copy-holding.js';

/** The offsets at which a pattern has one of these characters. */
const offsetsOf = (pattern: string, kinds: string) =>
  mergeRanges(
    [...pattern].flatMap((kind, at) =>
      kinds.includes(kind) ? { first: BigInt(at), last: BigInt(at) } : [],
    ),
  );

/**
 * Each character is one offset. In the backup, `.` is readable, `u` is undecodable and `x` is corrupt. After the
 * corruption, `c` is a certain record and `d` is a doubtful one. `D` is doubtful and out of order.
 */
function holdingOf(backup: string): CopyHolding {
  const records = backup.replace(/x.*/, '').length;
  const unreadable = backup.includes('u') && { firstUnreadablePosition: 1 };
  const runs = (kinds: string, doubtful: boolean) =>
    offsetsOf(backup, kinds).map((run) => ({ ...run, discarded: false, doubtful }));
  return {
    ...unmeasured('missing'),
    files: [{ baseOffset: 0n, records, size: 9, valid: 9, md5: '', ...unreadable }],
    ...(backup.includes('x') && { behindDamage: [...runs('c', false), ...runs('dD', true)] }),
  };
}

// In the replicas, `=` is the record of the backup, and `o` is another one. The result has Missing and Reused offsets.
test.each<[string, 'active' | 'sealed', string, string, string]>([
  ['an equal backup', 'active', '....', '====', ''],
  ['a longer backup', 'sealed', '....', '==', '  MM'],
  ['a backup whose offsets were reused', 'sealed', '....', '==ooo', '  RR'],
  ['the backup of a repaired copy', 'active', '.xdd', '=o==', ''],
  ['doubtful runs after the end', 'active', '.xdd', '=', '  MM'],
  ['doubtful runs after the end', 'sealed', '.xdd', '=', '  MM'],
  ['doubtful runs at reused offsets', 'active', '.xdd', '=ooo', '  RR'],
  ['doubtful runs at reused offsets', 'sealed', '.xdxd', '=oooo', '  R R'],
  ['a run on both sides of the end', 'active', '.xdd', '=oo', '  RM'],
  ['a misplaced run after the end', 'active', '.xD', '=', '  M'],
  ['a misplaced run after the end', 'sealed', '.xD', '=', ''],
  ['a misplaced run at reused offsets', 'active', '.xD', '=oo', ''],
  ['a run that ends the file', 'sealed', '.xcc', '=oo', '  RM'],
  ['an undecodable frame after the end', 'active', '.u.', '=', ' MM'],
  ['an undecodable frame after the end', 'sealed', '.u.', '=', '  M'],
  ['an undecodable frame that was repaired', 'active', '.u.', '=o=', ''],
  ['reused offsets after an undecodable frame', 'active', '.u.', '=oo', '  R'],
  ['a frame that has another offset', 'active', '.?', '=', ''],
])('sorts the records of %s (%s)', (_, state, backup, replicas, expected) => {
  const compared = {
    holding: holdingOf(backup),
    intactOffsets: offsetsOf(backup, '.cd'),
    differingOffsets: offsetsOf(replicas.padEnd(backup.length), 'o '),
  };
  const stored = offsetsOf(replicas, '=o');
  expect(sortBackupOffsets(compared, stored, { isActive: state === 'active' })).toEqual({
    missing: offsetsOf(expected, 'M'),
    reused: offsetsOf(expected, 'R'),
  });
});
