import { itemAt } from '../../basics/lists.js';
import type { LostRecords } from '../../policy/findings/segment-facts.js';
import type {
  Conflict,
  HealedRecord,
  SpanFindings,
  SplicedRecord,
} from '../../policy/repair/span-findings.js';
import type { RepairedCopy } from '../../operations/repair/repair-answer.js';
import { writtenTimes } from '../../policy/findings/segments/lost.js';
import { countOffsets } from '../../policy/common/offset-ranges.js';
import { renderCall } from '../command-line.js';
import { count, number, offsetsText, sentenceList } from '../words.js';

/** Of a list so many are shown to a person; a program gets all. */
const SHOWN = 10;
const SHOWN_DIGEST = 12;

/**
 * Which records are missing, and between which times they were written.
 *
 * @param isAll whether every copy could be read.
 */
export function missingText(losses: readonly LostRecords[], isAll: boolean): string[] {
  if (losses.length === 0) return [];
  const records = countOffsets(losses);
  const lines = losses
    .slice(0, SHOWN)
    .map((range) => `missing: ${[offsetsText(range), ...writtenTimes(range)].join(', ')}`);
  const where = isAll ? 'no copy and no donor' : 'none of the copies that could be read';
  const sum = `${count(records, 'record')} whole in ${where}.`;
  return [sum, ...lines, ...more(losses.length)];
}

/** Lists the intact frames that the repair does not use, and why. */
export function unusedText({ unverified = [], rejected = [] }: SpanFindings): string[] {
  return [
    ...unverified
      .slice(0, SHOWN)
      .map(
        (run) =>
          `unverified: ${offsetsText(run)} in ${run.in}: not used, because nothing shows that these frames belong to this segment.`,
      ),
    ...more(unverified.length),
    ...rejected.map(
      (source) =>
        `rejected: ${source.in} contradicts the chosen history and is not used from offset ${source.fromOffset} onward.`,
    ),
  ];
}

/** Which records differ, and who has which. */
export function conflictText(conflicts: readonly Conflict[], records: bigint): string[] {
  if (records === 0n) return [];
  const lines = conflicts.slice(0, SHOWN).map(({ offset, versions }) => {
    const texts = versions.map((version) => {
      return `${version.sha256.slice(0, SHOWN_DIGEST)} on ${sentenceList(version.in)}`;
    });
    return `conflict: offset ${offset}: ${texts.join('; ')}`;
  });
  const verb = records === 1n ? 'is' : 'are';
  return [
    `${count(records, 'record')} ${verb} not the same everywhere.`,
    ...lines,
    ...more(records),
  ];
}

/** Command lines that show the versions of the first record that differs, also of one behind a damage. */
export function versionLines(
  [first]: readonly Conflict[],
  copies: readonly RepairedCopy[],
): string[] {
  if (!first) return [];
  const offset = `${first.offset}`;
  const options = [
    { flag: '--from-offset', value: offset },
    { flag: '--to-offset', value: offset },
    { flag: '--format', value: 'ndjson' },
    { flag: '--out', value: '-' },
  ];
  return first.versions.map((version) => {
    const name = itemAt(version.in, 0);
    const directory = copies.find(({ replica }) => replica === name)?.directory ?? name;
    return renderCall({ name: 'salvage', operands: [directory], options });
  });
}

/** Which bit of which record was flipped back. */
export function healedText(records: readonly HealedRecord[]): string[] {
  const lines = records.slice(0, SHOWN).map(({ offset, path, field, position, bit }) => {
    return `healed: offset ${offset}: bit ${bit} of byte ${position} (${field}) of ${path}`;
  });
  return [...lines, ...more(records.length)];
}

/** Which records were put together, and from which files. */
export function splicedText(records: readonly SplicedRecord[]): string[] {
  const lines = records.slice(0, SHOWN).map(({ offset, blocks }) => {
    const paths = new Set(blocks.flatMap((block) => block.paths.slice(0, 1)));
    return `spliced: offset ${offset}: ${count(blocks.length, 'part')} from ${sentenceList([...paths])}`;
  });
  return [...lines, ...more(records.length)];
}

function more(total: number | bigint): string[] {
  const rest = BigInt(total) - BigInt(SHOWN);
  return rest > 0n ? [`and ${number(rest)} more: see --json`] : [];
}
