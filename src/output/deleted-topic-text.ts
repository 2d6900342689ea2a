/* Says that the sweep will remove a deleted topic, and how to export it first. */
import { count } from '../basics/counting.js';
import { renderCommand, type GivenOption } from '../policy/commands/command-call.js';
import { exportTopicCommand } from '../policy/commands/export-topic.js';
import type { DeletedTopic, DeletedTopicFindings } from '../policy/metadata/deleted-topics.js';
import type { Note } from '../report-viewer/data/diagnosis-model.js';
import { shortList } from './words.js';

const SHOWN_TOPICS = 3;

const HOW_TO_EXPORT = 'If a deletion was a mistake, see "malachi explain deleted-topic" first.';

/** For the commands that advise no recovery. */
export function deletedTopicSentences({ deletedTopics }: DeletedTopicFindings): string[] {
  return deletedTopics ? [`${sweepText(deletedTopics)} ${HOW_TO_EXPORT}`] : [];
}

/**
 * Like `deletedTopicSentences`, but with the commands that export the first few topics.
 *
 * @param inputs the options that locate the nodes; `undefined` if `dump` cannot reach them all.
 */
export function deletedTopicNotes(
  { deletedTopics }: DeletedTopicFindings,
  inputs: readonly GivenOption[] | undefined,
): Note[] {
  if (!deletedTopics) return [];
  const sweep = sweepText(deletedTopics);
  if (!inputs) return [{ text: `${sweep} ${HOW_TO_EXPORT}`, commands: [] }];

  const commands = deletedTopics
    .slice(0, SHOWN_TOPICS)
    .map((one) => `${renderCommand(exportTopicCommand(one, inputs))} >${one.topic}.ndjson`);
  const rest = deletedTopics.length > SHOWN_TOPICS ? '; --json lists every topic' : '';
  const advice = `If a deletion was a mistake, export the topic first (see "malachi explain deleted-topic"${rest}):`;
  return [{ text: `${sweep} ${advice}`, commands }];
}

function sweepText(topics: readonly DeletedTopic[]): string {
  const names = topics.map(({ topic, isRecreated }) =>
    isRecreated ? `${topic} (since created again)` : topic,
  );
  const segments = count(topics.flatMap((one) => one.segments).length, 'segment');
  const [label, whose] = topics.length === 1 ? ['topic', 'its'] : ['topics', 'their'];
  return (
    `Deleted ${label}: ${shortList(names, SHOWN_TOPICS)}. ` +
    `The orphan sweep of a running node will remove ${whose} ${segments} within minutes.`
  );
}
