import { sumOf } from '../../basics/lists.js';
import type { MetadataAnswer } from '../../operations/metadata/save-metadata.js';
import { renderCall } from '../command-line.js';
import type { RunView } from '../page.js';
import { safeText } from '../safe-text.js';
import { proseColumns } from '../style.js';
import { rfc3339 } from '../../basics/timestamp.js';
import { count, sentenceList, wrap } from '../words.js';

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
  const text = `${lines.flatMap((line) => wrap(safeText(line), proseColumns(style))).join('\n')}\n`;
  if (errors.length === 0 || topics.length === 0) return text;
  const others = topics.slice(0, SHOWN_NAMES).map(({ name }) => ({ flag: '--topic', value: name }));
  if (others.length < topics.length) return text;
  const options = (call.options ?? []).filter(({ flag }) => flag !== '--topic');
  const line = renderCall({ ...call, options: [...options, ...others] });
  return `${text}To take the others alone:\n  ${line}\n`;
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
