import { sumOf } from '../../basics/lists.js';
import { safeText } from '../../basics/safe-text.js';
import { rfc3339 } from '../../basics/timestamp.js';
import { raftWarnings } from '../../engine/raft/raft-sources.js';
import type { MetadataResult } from '../../operations/metadata/save-metadata.js';
import type { RaftMetadataResult } from '../../operations/metadata/save-raft-metadata.js';
import { offer } from '../../policy/commands/candidate.js';
import { replacingOptions } from '../../policy/commands/next-calls.js';
import type { RunView } from '../page.js';
import { paragraphs } from '../prose.js';
import { renderResult } from '../result-page.js';
import { count, firstOf, sentenceList } from '../words.js';

/** Limit for text output. JSON output lists every name. */
const SHOWN_NAMES = 10;

const SHARDS_NOTE =
  "With multiple data shards (MALACHI_DATA_SHARDS), nodes report only the first shard's topics.";

const UNCHECKED_NOTE =
  'This node reports neither whether it is cut off from its peers nor its purge points. Both need Malachi 0.30.0 with the console enabled.';

const DIAGNOSE_FIRST = 'Run malachi diagnose on the volumes before you start any node.';

/** Text output of `metadata`. */
export function renderMetadata(result: MetadataResult, view: RunView): string {
  const { url, written, topics, errors } = result;
  const { call, style } = view;
  const out = safeText(result.out);
  const verdict = written
    ? `Written: ${out}, ${totalOf(result)}.`
    : `Not written: ${out}. ${topics.length === 0 ? 'No topic' : `Only ${totalOf(result)}`} could be fetched.`;
  const lines = [
    `Fetched from ${url}${timeOf(result)}.`,
    ...remarks(result),
    ...(result.checkedForIsolation ? [] : [UNCHECKED_NOTE]),
    SHARDS_NOTE,
  ];
  const isPartial = errors.length > 0 && topics.length > 0 && topics.length <= SHOWN_NAMES;
  const others = topics.map(({ name }) => ({ flag: '--topic', value: name }));
  const next = isPartial
    ? [offer('To fetch only the available topics:', replacingOptions(call, others))]
    : [];
  return renderResult({ verdict, exceptions: written ? paragraphs(lines, style) : '', next }, view);
}

/** Text output of `metadata` with targets or `--ra-dir`. */
export function renderRaftMetadata(result: RaftMetadataResult, view: RunView): string {
  const { written, groups, uncertainSegments, uncertainties, bootFaults, errors } = result;
  const out = safeText(result.out);
  const needsDiagnosis = !written || bootFaults.length + errors.length > 0;
  const next = needsDiagnosis ? [offer(DIAGNOSE_FIRST)] : [];
  if (groups.length === 0)
    return renderResult(
      {
        verdict: `Not written: ${out}. No Raft member could be read.`,
        next,
        errors: result.errors,
      },
      view,
    );
  const names = firstOf(uncertainSegments, SHOWN_NAMES, (rest) => `${rest} more`);
  const lines = [
    ...groups.map(
      ({ name, replayed, lastIndex, committedIndex }) =>
        `Group ${name}: replayed from ${replayed}, ${committedIndex} of ${lastIndex} entries known to be committed.`,
    ),
    ...raftWarnings(result),
    ...bootFaults.map(({ message }) => `Warning: ${message}.`),
    ...(written && names.length > 0
      ? [`No command will change these segments: ${sentenceList(names)}.`]
      : []),
    ...remarks(result),
  ];
  const isMinority = groups.some(({ hasMajority }) => !hasMajority);
  const doubt =
    uncertainties.length > 0
      ? ' The metadata is uncertain.'
      : isMinority
        ? ' Newer entries may be missing.'
        : '';
  const verdict = written
    ? `Written: ${out}, ${totalOf(result)}.${doubt}`
    : `Not written: ${out}. The existing file is more reliable.`;
  return renderResult(
    { verdict, exceptions: paragraphs(lines, view.style), next, errors: result.errors },
    view,
  );
}

function totalOf({ topics }: Pick<MetadataResult, 'topics'>): string {
  const segments = sumOf(topics, (topic) => topic.segments);
  return `${count(topics.length, 'topic')} with ${count(segments, 'segment')}`;
}

function remarks({
  keptAside: oldFile,
  processNames,
}: Pick<MetadataResult, 'keptAside' | 'processNames'>): string[] {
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
