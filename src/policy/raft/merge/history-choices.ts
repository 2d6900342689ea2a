/* Turns groups with unrelated histories into complete choices, each with its evidence. */
import { count, firstOf, number, sentenceList } from '../../../basics/counting.js';
import { itemAt } from '../../../basics/lists.js';
import { rfc3339 } from '../../../basics/timestamp.js';
import { storesTopics } from '../../../format/raft/groups.js';
import type { Remedy } from '../../commands/remedy.js';
import { countCommands, nameOf, nodesOf, type History } from './histories.js';

/** What a history of a metadata group lists. */
export interface HistoryContents {
  readonly topics: readonly string[];
  readonly segments: readonly string[];
}

const MAX_TOPICS = 5;

/**
 * Returns one choice for each history of the metadata group, or else of the first group, best first. For every other group, a choice
 * takes the history that began closest in time, because a node forms all its groups at one start.
 *
 * @param groups the histories of each group that needs a choice.
 * @param contentsOf `null` if the history stores no topics, or cannot be decoded.
 * @param stored the segments that have a directory on some node.
 */
export function historyChoices(
  groups: readonly (readonly History[])[],
  contentsOf: (history: History) => HistoryContents | null,
  stored: ReadonlySet<string>,
): Remedy[] {
  const main = groups.find((own) => storesTopics(groupOf(itemAt(own, 0)))) ?? itemAt(groups, 0);
  const others = groups.filter((own) => own !== main);
  return main
    .map((history) => {
      const contents = contentsOf(history);
      const listed = contents?.segments.filter((name) => stored.has(name)).length;
      return { history, contents, listed };
    })
    .sort(
      (a, b) =>
        Number(b.listed) - Number(a.listed) || countCommands(b.history) - countCommands(a.history),
    )
    .map(({ history, contents, listed }) => {
      const kept = [history, ...others.map((own) => closestTo(history, own))];
      const sentences = [
        `Keep the history of ${groupOf(history)} on ${sentenceList(nodesOf(history))}, with ${sizeOf(history)}.`,
        ...(contents && listed !== undefined
          ? [
              `It has ${topicsText(contents.topics)}, and lists ${number(listed)} of the ${count(stored.size, 'segment')} on disk.`,
            ]
          : []),
        ...(others.length > 0
          ? [
              `For ${count(others.length, 'other group')}, keep the history that began closest in time.`,
            ]
          : []),
      ];
      return {
        options: kept.map((one) => ({ flag: '--raft-history', value: nameOf(one) })),
        dataLoss: true,
        reason: sentences.join(' '),
      };
    });
}

const groupOf = (history: History): string => itemAt(history, 0).group;

function startOf(history: History): bigint | undefined {
  return history.flatMap(({ log }) => log.startedAt ?? []).sort((a, b) => Number(a - b))[0];
}

function closestTo(model: History, histories: readonly History[]): History {
  const distance = (history: History): number => {
    const gap = Math.abs(Number(startOf(history)) - Number(startOf(model)));
    return Number.isNaN(gap) ? Infinity : gap;
  };
  return histories.reduce((best, one) => (distance(one) < distance(best) ? one : best));
}

function sizeOf(history: History): string {
  const start = startOf(history);
  const snapshot = history.some((one) => one.snapshot) ? 'a snapshot and ' : '';
  const since = start === undefined ? '' : ` since ${rfc3339(start) ?? start}`;
  return `${snapshot}${count(countCommands(history), 'command')}${since}`;
}

function topicsText(topics: readonly string[]): string {
  if (topics.length === 0) return 'no topic';
  const names = firstOf(topics, MAX_TOPICS, (rest) => `${number(rest)} more`);
  return `the ${topics.length === 1 ? 'topic' : 'topics'} ${sentenceList(names)}`;
}
