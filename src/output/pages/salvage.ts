import { basename, dirname, join } from 'node:path';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { readStoredRecord } from '../../format/frame/stored-record.js';
import { framesOf, type FrameSpan } from '../../operations/salvage/frame-span.js';
import type { Salvage } from '../../operations/salvage/salvage.js';
import type { OutOfSequenceReason } from '../../policy/segment/salvage/split-run.js';
import { paragraphs } from '../prose.js';
import { renderResult } from '../result-page.js';
import { safeText } from '../../basics/safe-text.js';
import type { Style } from '../style.js';
import { count, number, offsetsText, offsetsNote, sentenceList } from '../words.js';
import { recordJson } from '../../format/frame/record-json.js';
import { renderCommand } from '../../policy/commands/command-call.js';

/** Maximum number of findings of each kind in text output. JSON output has a higher limit. */
const SHOWN = 10;

const REASONS: Readonly<Record<OutOfSequenceReason, string>> = {
  not_above_last: 'not above the previous salvaged offset',
  not_below_next: 'not below the next salvaged offset',
  inside_damaged_record: 'embedded in a corrupt record',
};

/** Streams frames as NDJSON. */
export function* framesJson(source: ByteSource, span: FrameSpan): Generator<Uint8Array> {
  for (const { position, bytes } of framesOf(source, span)) {
    const record = readStoredRecord(source, position, position + bytes);
    if (!record) continue;
    for (const piece of recordJson(source, record, 'auto')) yield Buffer.from(piece);
    yield Buffer.from('\n');
  }
}

/** Text output of `salvage`: the totals, then corrupt regions and skipped and missing records. */
export function renderSalvage(result: Salvage, output: string | null, style: Style): string {
  const { damaged, healed, outOfSequence, missing } = result;
  const { red, yellow, bold } = style.chalk;
  const lines: string[] = [];
  for (const { position, bytes, path } of damaged.list.slice(0, SHOWN)) {
    lines.push(
      `  ${red('corrupt')}  ${count(bytes, 'byte')} at byte ${number(position)}${ofFile(path)}`,
    );
  }
  lines.push(...more(damaged.count, 'corrupt region'));
  for (const { offset, position, bit, field, path } of healed.list.slice(0, SHOWN)) {
    const where = `bit ${bit} of byte ${number(position)} (${field})${ofFile(path)}`;
    lines.push(`  ${yellow('healed')}  offset ${offset}: ${where}`);
  }
  lines.push(...more(healed.count, 'record healed', 'records healed'));
  const verb = outOfSequence.kept ? 'kept' : 'left out';
  for (const { position, offset, reason, path } of outOfSequence.list.slice(0, SHOWN)) {
    const what = `offset ${offset} at byte ${number(position)}${ofFile(path)}`;
    lines.push(`  ${yellow('out of sequence')}  ${what}: ${REASONS[reason]}; ${verb}`);
  }
  lines.push(...more(outOfSequence.count, 'record out of sequence', 'records out of sequence'));
  for (const range of missing.list.slice(0, SHOWN)) {
    lines.push(`  ${yellow('missing')}  ${offsetsText(range)}`);
  }
  if (missing.list.length > SHOWN) lines.push(`  … ${count(missing.offsets, 'offset')} missing`);
  const rows = lines.length === 0 ? '' : `${bold(safeText(result.path))}\n${lines.join('\n')}\n`;
  const exceptions = paragraphs(remarks(result, output), style);
  return renderResult({ verdict: verdictOf(result, output), rows, exceptions }, { style });
}

function ofFile(path: string | undefined): string {
  return path === undefined ? '' : ` of ${safeText(basename(path))}`;
}

function more(total: number, noun: string, plural?: string): string[] {
  return total > SHOWN ? [`  … ${count(total, noun, plural)}`] : [];
}

function verdictOf(result: Salvage, output: string | null): string {
  const { records, bytes, damaged, missing, outOfSequence, gaps } = result;
  const place = output === null ? '' : ` to ${safeText(output)}`;
  const losses = [
    ...(damaged.bytes > 0 ? [count(damaged.bytes, 'corrupt byte')] : []),
    ...(outOfSequence.count > 0 ? [`${count(outOfSequence.count, 'record')} out of sequence`] : []),
    ...(missing.offsets > 0n ? [count(missing.offsets, 'missing offset')] : []),
    ...(gaps.length > 0 ? [`${count(gaps.length, 'gap')} between files`] : []),
  ];
  const written = `${count(records, 'record')}${offsetsNote(result)}, ${count(bytes, 'byte')} written${place}.`;
  return losses.length === 0 ? written : `${written} The source has ${sentenceList(losses)}.`;
}

function remarks(result: Salvage, output: string | null): string[] {
  return [
    ...(result.healed.count > 0
      ? [
          `${count(result.healed.count, 'record')} healed: the checksum located a single flipped bit. In rare cases ` +
            'the correction is wrong. See malachi explain healed.',
        ]
      : []),
    ...(result.outOfSequence.count > 0 && !result.outOfSequence.kept
      ? [
          `Add --include-out-of-sequence to write the records that were left out${output === null ? '' : ', and choose another --out'}.`,
        ]
      : []),
  ];
}

/**
 * Warns if the salvaged file is unsafe to give to a node, or must be renamed first. A node derives
 * offsets from record positions, so missing or extra records shift all later offsets.
 */
export function placementWarnings(result: Salvage, output: string): string[] {
  const { missing, outOfSequence, fromOffset, toOffset, logName, records } = result;
  if (records > 0 && (missing.offsets > 0n || outOfSequence.kept)) {
    const why = missing.offsets > 0n ? 'missing offsets' : 'records out of sequence';
    return [
      `Do not put the new file in a log directory. A node counts records by position,`,
      `so it would serve wrong offsets after the ${why}. For details:`,
      `  malachi explain salvage`,
    ];
  }
  const isRangeExport = fromOffset !== null || toOffset !== null;
  if (isRangeExport || logName === null || basename(output) === logName) return [];
  const destination = join(dirname(output), logName);
  return [
    `Rename the file to ${logName} (its first offset) before use:`,
    `  ${renderCommand({ sources: [output], destination, isReplaceable: true })}`,
  ];
}
