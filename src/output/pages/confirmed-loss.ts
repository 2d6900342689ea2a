/* Counts the records that `settle` removes although they may have been acknowledged, and says how to replay them. */
import {
  acknowledgedLossText,
  exportCall,
  longestAcknowledged,
} from '../../operations/settle/acknowledged-records.js';
import type { SettleResult } from '../../operations/settle/settle.js';
import { offer } from '../../policy/commands/candidate.js';
import { isBeyondOperatorSeal } from '../../policy/overruns/operator-seals.js';
import { renderNext } from '../next.js';
import type { ChangeView } from '../page.js';
import { paragraph } from '../prose.js';

export interface HostsView {
  /** Has the nodes whose quarantines are on other hosts. */
  readonly remoteNodes?: Pick<ReadonlySet<string>, 'has'>;
}

const EXPORT_FOLLOWS =
  'It backs them up first, and prints the command that exports them. Start no stopped replica before that, because the server would truncate them without a backup.';
const OVERLAPPING_EXPORTS =
  'If another host exports the same segment, produce only the longest export: they overlap.';

export function confirmedLossText(result: SettleResult, view: ChangeView & HostsView): string {
  const { style, remoteNodes } = view;
  const longest = longestAcknowledged(result);
  if (longest.length === 0) return '';

  const loss = `${acknowledgedLossText(longest, result.applied)}.`;
  if (!result.applied) {
    const hasBackup = !view.quarantineDisabled && longest.some(isBeyondOperatorSeal);
    return paragraph(hasBackup ? `${loss} ${EXPORT_FOLLOWS}` : loss, style);
  }

  const byHost = Map.groupBy(longest, ({ replica }) =>
    remoteNodes?.has(replica) ? replica : null,
  );
  const exports = [...byHost].flatMap(([node, copies]) => {
    const calls = copies.flatMap((copy) => exportCall(copy) ?? []);
    const place = node === null ? '' : `, on the host of ${node}`;
    const reason = `To produce them again (see "malachi explain replay"), export them from the quarantine${place}:`;
    return calls.length > 0 ? offer(reason, ...calls) : [];
  });
  if (result.elsewhere.length > 0 && exports.length > 0) exports.push(offer(OVERLAPPING_EXPORTS));
  return paragraph(loss, style) + renderNext(exports, style);
}
