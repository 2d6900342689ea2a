import { sumOf } from '../../basics/lists.js';
import type { MetadataResult } from '../../operations/metadata/save-metadata.js';
import { commandWithOptions } from '../command-line.js';
import type { RunView } from '../page.js';
import { rfc3339 } from '../../basics/timestamp.js';
import { paragraphs, suggestCommand } from '../prose.js';
import { count, firstOf, sentenceList } from '../words.js';
import { raftWarnings } from '../../engine/raft/raft-sources.js';
import type { RaftMetadataResult } from '../../operations/metadata/save-raft-metadata.js';

/** Limit for text output. JSON output lists every name. */
const SHOWN_NAMES = 10;

const SHARDS_NOTE =
  "With multiple data shards (MALACHI_DATA_SHARDS), nodes report only the first shard's topics.";

const DIAGNOSE_FIRST = 'Run malachi diagnose on the volumes before you start any node.';

/** Text output of `metadata`. */
export function renderMetadata(result: MetadataResult, { call, style }: RunView): string {
  const { url, out, written, topics, errors } = result;
  const segments = sumOf(topics, (topic) => topic.segments);
  const total = `${count(topics.length, 'topic')} with ${count(segments, 'segment')}`;
  const lines = written
    ? [
        `Written: ${out}, ${total}.`,
        `Fetched from ${url}${timeOf(result)}.`,
        ...remarks(result),
        SHARDS_NOTE,
      ]
    : [
        `Not written: ${out}. ${topics.length === 0 ? 'No topic' : `Only ${total}`} could be fetched.`,
      ];
  const text = paragraphs(lines, style);
  if (errors.length === 0 || topics.length === 0 || topics.length > SHOWN_NAMES) return text;
  const others = topics.map(({ name }) => ({ flag: '--topic', value: name }));
  return (
    text +
    suggestCommand('To fetch only the available topics', commandWithOptions(call, others), style)
  );
}

/** Text output of `metadata --ra-dir`. */
export function renderRaftMetadata(result: RaftMetadataResult, { style }: RunView): string {
  const { out, written, topics, groups, uncertainSegments, bootFaults } = result;
  if (!written)
    return paragraphs([`Not written: ${out}. No Raft member is intact.`, DIAGNOSE_FIRST], style);
  const segments = sumOf(topics, (topic) => topic.segments);
  const names = firstOf(uncertainSegments, SHOWN_NAMES, (rest) => `${rest} more`);
  const lines = [
    `Written: ${out}, ${count(topics.length, 'topic')} with ${count(segments, 'segment')}.`,
    ...groups.map(
      ({ name, replayed, lastIndex, committedIndex }) =>
        `Group ${name}: replayed from ${replayed}, ${committedIndex} of ${lastIndex} entries known to be committed.`,
    ),
    ...raftWarnings(result),
    ...bootFaults.map(({ message }) => `Warning: ${message}.`),
    ...(bootFaults.length + result.errors.length > 0 ? [DIAGNOSE_FIRST] : []),
    ...(names.length > 0 ? [`No command will change these segments: ${sentenceList(names)}.`] : []),
    ...remarks(result),
  ];
  return paragraphs(lines, style);
}

function remarks({ keptAside: oldFile, processNames }: Omit<MetadataResult, 'url'>): string[] {
  const lines: string[] = [];
  if (oldFile) {
    const topics = sentenceList(oldFile.topics.slice(0, SHOWN_NAMES));
    const why =
      oldFile.topics.length === 0
        ? 'it was not valid metadata'
        : `it has information about ${topics} that the new file lacks`;
    lines.push(`Backed up the previous file as ${oldFile.path}: ${why}.`);
  }
  if (processNames.length > 0) {
    lines.push(
      `This standalone node reports its name as ${sentenceList(processNames)}. Fetch the metadata again with --node-name NAME, using the name that you pass to --node.`,
    );
  }
  return lines;
}

function timeOf({ topics }: MetadataResult): string {
  const oldest = topics.reduce((least, { takenAt }) => Math.min(least, takenAt), Infinity);
  return Number.isFinite(oldest) ? ` at ${rfc3339(BigInt(oldest)) ?? oldest}` : '';
}
