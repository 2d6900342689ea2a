import type { Diagnosis } from '../../operations/diagnose/diagnose.js';
import { firstOf, offsetsText, sentenceList } from '../words.js';

const SHOWN_GAPS = 10;
const SHOWN_NAMES = 3;

/** Sentences about gaps, legal holds and the nodes' Raft state. */
export function noticeSentences(diagnosis: Diagnosis): string[] {
  const { rangeGaps = [], legalHolds = [], withoutRaftState, summary, errors } = diagnosis;
  const gaps = rangeGaps.map(
    (gap) =>
      `Gap between ${gap.after} and ${gap.before}: no supplied copy contains ${offsetsText(gap)}.`,
  );
  return [
    ...firstOf(gaps, SHOWN_GAPS, (rest) => `${rest} more gaps: see --json.`),
    ...legalHolds.map(
      (topic) =>
        `Topic ${topic} is under legal hold. Check that changing its files is permitted, and keep the quarantine.`,
    ),
    ...(errors.some(({ code }) => code === 'ERAFT') ? [CORRUPT_RAFT_STATE] : []),
    // Otherwise the start step has this advice.
    ...(summary.isHealthy ? bootAdvice(withoutRaftState) : []),
  ];
}

/** Explains the uncertain segments that count as healthy. The others have a step. */
export function uncertaintySentences({ uncertainSegments = [], segments }: Diagnosis): string[] {
  const unhealthy = new Set(segments.map(({ segment }) => segment));
  const healthy = uncertainSegments.filter((name) => !unhealthy.has(name));
  if (healthy.length === 0) return [];
  const names = sentenceList(firstOf(healthy, SHOWN_NAMES, (rest) => `${rest} more`));
  return [
    `The Raft state does not prove the metadata of ${names}. The copies agree with each other and need no change. ` +
      'Once the nodes are running, fetch the metadata with "malachi metadata --url" and diagnose again.',
  ];
}

const CORRUPT_RAFT_STATE =
  'A Raft directory is corrupt or unreadable, and its node may refuse to start.';

/** What must precede a start if no majority has intact Raft state. */
export function minorityAdvice(groups: readonly string[] = []): string[] {
  if (groups.length === 0) return [];
  const names = sentenceList(firstOf(groups, SHOWN_NAMES, (rest) => `${rest} more`));
  return [
    `First look for the other nodes' Raft directories, and diagnose again with them: no majority of ${names} has intact Raft state, ` +
      'so the metadata may be out of date and the nodes may not elect a leader. If that state is lost, back up every log directory ' +
      'and Raft directory before you continue. Without a majority, MALACHI_ADOPT_ORPHANED_LOG_DIR=true can delete every segment.',
  ];
}

/** How to start nodes that have segments but no Raft state. */
export function bootAdvice(nodes: readonly string[] = []): string[] {
  if (nodes.length === 0) return [];
  return [
    `The disk of ${sentenceList(nodes)} appears to have been replaced. A node with segments but no Raft state ` +
      'refuses to start (exit 78). Only if a majority of the nodes still have their Raft state, start such a node once with ' +
      'MALACHI_ADOPT_ORPHANED_LOG_DIR=true. If no node has its Raft state, that setting deletes every segment.',
  ];
}
