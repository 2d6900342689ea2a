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
  const all = `${count(topics.length, 'topic')} with ${count(segments, 'segment')}`;
  const lines = written
    ? [`Written: ${out}, ${all}.`, `Taken from ${url}${timeOf(answer)}.`, ...remarks(answer)]
    : [`Not written: ${out}. ${topics.length === 0 ? 'No topic' : `Only ${all}`} could be taken.`];
  const text = paragraphs(lines, style);
  if (errors.length === 0 || topics.length === 0 || topics.length > SHOWN_NAMES) return text;
  const others = topics.map(({ name }) => ({ flag: '--topic', value: name }));
  return text + proposal('To take the others alone', lineWith(call, others), style);
}

function remarks({ keptAside: kept, processNames }: MetadataAnswer): string[] {
  const lines: string[] = [];
  if (kept) {
    const shown = sentenceList(kept.topics.slice(0, SHOWN_NAMES));
    const why = kept.topics.length === 0 ? 'it was no metadata' : `it knew more of ${shown}`;
    lines.push(`The file that was there is kept as ${kept.path}: ${why}.`);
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
