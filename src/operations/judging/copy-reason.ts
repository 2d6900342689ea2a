import type { FormatName } from '../../format/frame-format.js';
import type { CopyJudgement } from '../../policy/repair/judge-copy.js';
import type { Remaking } from '../../policy/repair/made-record.js';

/** What else is known of a copy that was judged. */
export interface CopyCircumstances {
  /** Bytes of damage behind its end that a mend cuts off. */
  readonly damage: number;
  /** A node that has a whole record where the copy ends. */
  readonly nodeBehind: string | null;
  /** Records of it that stand at other places than their offsets have. */
  readonly misplaced: number;
  /** A copy of the segment could not be read. */
  readonly isUnread: boolean;
  /** Replicas whose copies are not at hand. */
  readonly absent: readonly string[];
  readonly format: FormatName;
  readonly remaking: Remaking;
}

/** Why a copy is not whole and not to be mended, or what a mend gives up; for a person. */
export function reasonOf(
  { outcome, mend, reason, records }: CopyJudgement,
  { damage, nodeBehind, misplaced, isUnread, absent, format, remaking }: CopyCircumstances,
): string | null {
  if (mend && damage > 0 && nodeBehind === null && format === 'batch') {
    return 'what stands behind its last sound batch is cut off: a damaged batch, or one whose offset nothing bears out';
  }
  if (mend && damage > 0) return cutReason(damage, nodeBehind, remaking);
  if (mend && misplaced > 0 && records === 0n) {
    return `mending cuts off ${misplaced} records: none carries an offset that belongs here`;
  }
  if (outcome === 'incomplete' && isUnread) {
    return 'a copy that cannot be read now may have what is missing';
  }
  if (outcome !== 'incomplete' || remaking.fillLost !== true) return reason;
  if (absent.length === 0)
    return 'not filled: the metadata leaves no room for empty records there: take it anew';
  const options = absent.map((node) => `--without ${node}`).join(' ');
  return `not filled: ${absent.join(', ')} may have what is missing. Give every copy, or add ${options}`;
}

/** None is added behind a copy's last whole record unasked: it may never have been acknowledged. */
function cutReason(bytes: number, node: string | null, { healBits }: Remaking): string {
  const cut = `mending cuts off ${bytes} bytes of damage behind its last whole record`;
  if (node !== null) {
    return `${cut}: --prefer ${node} takes the records that stood there from it, where they are whole`;
  }
  return healBits
    ? `${cut}: no record could be made of them`
    : `${cut}; --heal-bits tries to make records of them`;
}
