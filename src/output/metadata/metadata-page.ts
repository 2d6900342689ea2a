import { sumOf } from '../../basics/lists.js';
import type { MetadataAnswer } from '../../operations/metadata/save-metadata.js';
import { lineWith } from '../command-line.js';
import type { RunView } from '../page.js';
import { rfc3339 } from '../../basics/timestamp.js';
import { paragraphs, proposal } from '../prose.js';
import { count, sentenceList } from '../words.js';

/** Of a list so many names are shown to a person; a program gets all. */
const SHOWN_NAMES = 10;

/** What was taken from a node, for a person. */
export function renderMetadata(answer: MetadataAnswer, { call, style }: RunView): string {
  const { url, out, written, topics, errors } = answer;
  const segments = sumOf(topics, (topic) => topic.segments);
  const total = `${count(topics.length, 'topic')} with ${count(segments, 'segment')}`;
  const lines = written
    ? [`Written: ${out}, ${total}.`, `Taken from ${url}${timeOf(answer)}.`, ...remarks(answer)]
    : [
        `Not written: ${out}. ${topics.length === 0 ? 'No topic' : `Only ${total}`} could be taken.`,
      ];
  const text = paragraphs(lines, style);
  if (errors.length === 0 || topics.length === 0 || topics.length > SHOWN_NAMES) return text;
  const others = topics.map(({ name }) => ({ flag: '--topic', value: name }));
  return text + proposal('To take the others alone', lineWith(call, others), style);
}

function remarks({ keptAside: oldFile, processNames }: MetadataAnswer): string[] {
  const lines: string[] = [];
  if (oldFile) {
    const topics = sentenceList(oldFile.topics.slice(0, SHOWN_NAMES));
    const why = oldFile.topics.length === 0 ? 'it was no metadata' : `it knew more of ${topics}`;
    lines.push(`The file that was there is kept as ${oldFile.path}: ${why}.`);
  }
  if (processNames.length > 0) {
    lines.push(
      `This node runs alone and calls itself ${sentenceList(processNames)}: take it again with --node-name NAME, the name that you give with --node.`,
    );
  }
  lines.push('Of several data shards (MALACHI_DATA_SHARDS), nodes tell the topics of the first.');
  return lines;
}

function timeOf({ topics }: MetadataAnswer): string {
  const oldest = topics.reduce((least, { takenAt }) => Math.min(least, takenAt), Infinity);
  return Number.isFinite(oldest) ? ` at ${rfc3339(BigInt(oldest)) ?? oldest}` : '';
}
