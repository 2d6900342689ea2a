/* Counts the records that `settle` removes from a majority, and says how to replay them. */
import { namesText } from '../../basics/counting.js';
import { sumOf } from '../../basics/lists.js';
import { DATA_LOSS } from '../../basics/next-command.js';
import type { CopyResult } from '../../operations/settle/copy-result.js';
import type { SettleResult } from '../../operations/settle/settle.js';
import { offer } from '../../policy/commands/candidate.js';
import type { CommandCall } from '../../policy/commands/command-call.js';
import { renderNext } from '../next.js';
import type { RunView } from '../page.js';
import { paragraph } from '../prose.js';
import { count } from '../words.js';

export interface HostsView {
  /** Has the nodes whose quarantines are on other hosts. */
  readonly remoteNodes?: Pick<ReadonlySet<string>, 'has'>;
}

type TruncatedCopy = CopyResult & { readonly droppedRecords: number };

const OVERLAPPING_EXPORTS =
  'If another host exports the same segment, produce only the longest export: they overlap.';

export function confirmedLossText(result: SettleResult, view: RunView & HostsView): string {
  const { style, remoteNodes } = view;
  const longest = longestOverruns(result);
  if (longest.length === 0) return '';

  const total = sumOf(longest, ({ droppedRecords }) => droppedRecords);
  const segments = namesText(longest.map(({ segment }) => segment));
  const verb = result.applied ? 'removed' : '--apply would remove';
  const loss = `${DATA_LOSS}${verb} ${count(total, 'record')} of ${segments} that may have been acknowledged.`;
  if (!result.applied) return paragraph(loss, style);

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

/** For each exceeded seal, the copy that has lost the most records. The others have lost a prefix of those. */
function longestOverruns({ results, exceededSeals }: SettleResult): TruncatedCopy[] {
  const exceeded = new Set(exceededSeals);
  const truncated = results.filter(
    (copy): copy is TruncatedCopy => exceeded.has(copy.segment) && Boolean(copy.droppedRecords),
  );
  return [...Map.groupBy(truncated, ({ segment }) => segment).values()].map((copies) =>
    copies.reduce((most, copy) => (copy.droppedRecords > most.droppedRecords ? copy : most)),
  );
}

/** Returns `null` if there is no backup. Unlike `dump`, `salvage` also reads the records that follow corruption. */
function exportCall({ segment, endOffset, quarantine }: CopyResult): CommandCall | null {
  if (quarantine === null) return null;

  const options = [
    { flag: '--from-offset', value: String(endOffset) },
    { flag: '--format', value: 'ndjson' },
    { flag: '--out', value: `${segment}.ndjson` },
  ];
  return { name: 'salvage', operands: [quarantine], options };
}
