/* Describes what a plan does about node names. */
import { count, sentenceList } from '../../basics/counting.js';
import type { PlanContents } from '../../policy/advice/plan/plan.js';

/** Empty unless the plan renames nodes. */
export function renameSentences({ renamedNodes = [] }: PlanContents): string[] {
  const names = renamedNodes.map(({ from, to }) => `${from} as ${to}`);
  if (names.length === 0) return [];
  return [
    `The nodes must start under new names: ${sentenceList(names)}. ` +
      "According to Malachi's source code, the names are in RELEASE_NODE, MALACHI_ADVERTISED_HOST, " +
      'MALACHI_LOG_NODES and MALACHI_LOG_TOPOLOGY: update those that you set.',
  ];
}

/** The part of a plan's summary about failed starts; empty if there were none. */
export function leftoverClauses({ nodes }: PlanContents): string[] {
  const { length } = nodes.flatMap(({ raft }) => raft?.leftovers ?? []);
  const directories = count(length, 'Raft directory', 'Raft directories');
  return length > 0 ? [`moves aside ${directories} from a start under another name`] : [];
}
