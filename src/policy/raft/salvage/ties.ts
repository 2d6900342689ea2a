/* Asks the operator to choose between histories of a segment name that have equally many copies. */
import { count, firstOf, listOrCount, sentenceList } from '../../../basics/counting.js';
import { itemAt } from '../../../basics/lists.js';
import { optionsOf } from '../../commands/command-call.js';
import type { Remedy } from '../../commands/remedy.js';
import { RebuildRefusal } from '../merge/histories.js';
import { refuseSalvage } from './refusal.js';

const MAX_LISTED = 3;

export interface TiedHistory {
  readonly nodes: readonly string[];
  /** Those of its longest copy. */
  readonly records: bigint;
}

export interface Tie {
  readonly segment: string;
  readonly histories: readonly TiedHistory[];
}

/**
 * Offers a `--prefer` for each history. The choice must precede the plan, because a seal has only one size.
 * Example: n1 has the live s0 with 172 bytes, n3 an expired s0 with 175, and n2's volume is lost. Once a
 * plan has sealed s0 at 175 bytes, no repair accepts the live records.
 */
export function refuseTies(ties: readonly Tie[]): RebuildRefusal {
  const segments = ties.map(({ segment }) => segment);
  const { message } = refuseSalvage(
    `different histories of ${listOrCount(segments, 'segment')} have equally many copies, and one may have expired`,
    'Compare the copies with malachi dump, and choose the history to keep with --prefer. The order of the commands is not a recommendation',
  );
  const keepers = ties.flatMap(({ histories }) => histories.map(({ nodes }) => itemAt(nodes, 0)));
  const remedies = [...new Set(keepers)].map((node) => keeping(node, ties));
  return new RebuildRefusal(message, { remedies });
}

/** Decides every tie in which the node has a history. The next salvage asks about the others. */
function keeping(node: string, ties: readonly Tie[]): Remedy {
  const values: string[] = [];
  const sentences: string[] = [];
  for (const { segment, histories } of ties) {
    const kept = histories.find(({ nodes }) => nodes.includes(node));
    if (!kept) continue;
    const others = histories.filter((history) => history !== kept).map(describeHistory);
    values.push(`${segment}=${node}`);
    sentences.push(
      `For ${segment}, keep ${describeHistory(kept)}, and discard ${sentenceList(others)}.`,
    );
  }
  const listed = firstOf(
    sentences,
    MAX_LISTED,
    (rest) => `Do the same for ${count(rest, 'more segment')}.`,
  );
  return {
    options: optionsOf('--prefer', values),
    dataLoss: true,
    reason: `${listed.join(' ')} Later segments of a discarded history can be discarded too. The plan counts and saves these records.`,
  };
}

function describeHistory({ nodes, records }: TiedHistory): string {
  return `the ${count(records, 'record')} of ${sentenceList(nodes)}`;
}
