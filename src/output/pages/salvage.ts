import { basename, dirname, join } from 'node:path';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { readStoredRecord } from '../../format/frame/stored-record.js';
import { framesOf, type FrameSpan } from '../../operations/salvage/frame-span.js';
import type { Salvage } from '../../operations/salvage/salvage.js';
import type { OutOfSequenceReason } from '../../policy/sequence/split-run.js';
import { paragraph } from '../prose.js';
import { recordJson } from '../record-json.js';
import { safeText } from '../safe-text.js';
import type { Style } from '../style.js';
import { count, number, offsetsText, shellWord, offsetsNote } from '../words.js';

/** Of each kind so many findings are shown to a person; a program gets more. */
const SHOWN = 10;

const REASONS: Readonly<Record<OutOfSequenceReason, string>> = {
  not_above_last: 'not above the last record kept',
  not_below_next: 'not below the next record kept',
  inside_damaged_record: 'inside the bytes of a damaged record',
};

/** Frames as lines of JSON, in pieces. */
export function* framesJson(source: ByteSource, span: FrameSpan): Generator<Uint8Array> {
  for (const { position, bytes } of framesOf(source, span)) {
    const record = readStoredRecord(source, position, position + bytes);
    if (!record) continue;
    for (const piece of recordJson(source, record, 'auto')) yield Buffer.from(piece);
    yield Buffer.from('\n');
  }
}

/** The answer for a person: what was damaged, what was left out, what is missing, and what was written. */
export function renderSalvage(answer: Salvage, output: string | null, style: Style): string {
  const { damaged, healed, outOfSequence, missing } = answer;
  const { red, yellow, bold } = style.chalk;
  const lines: string[] = [bold(safeText(answer.path))];
  for (const { position, bytes, path } of damaged.list.slice(0, SHOWN)) {
    lines.push(
      `  ${red('damaged')}  ${count(bytes, 'byte')} at byte ${number(position)}${ofFile(path)}`,
    );
  }
  lines.push(...more(damaged.count, 'damage'));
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
  const closing = closingLines(answer, output).map((line) => paragraph(line, style));
  return `${lines.join('\n')}${lines.length > 1 ? '\n\n' : '\n'}${closing.join('')}`;
}

function ofFile(path: string | undefined): string {
  return path === undefined ? '' : ` of ${safeText(basename(path))}`;
}

function more(total: number, noun: string, plural?: string): string[] {
  return total > SHOWN ? [`  … ${count(total, noun, plural)}`] : [];
}

function closingLines(answer: Salvage, output: string | null): string[] {
  const { records, bytes, damaged, outOfSequence } = answer;

  const place = output === null ? '' : ` to ${safeText(output)}`;
  const leftOut = outOfSequence.kept ? 0 : outOfSequence.count;
  return [
    `${count(records, 'record')}${offsetsNote(answer)}, ${count(bytes, 'byte')} written${place}.`,
    `${count(damaged.bytes, 'byte')} damaged, ${count(leftOut, 'record')} left out, ` +
      `${count(answer.missing.offsets, 'offset')} missing.`,
    ...(answer.healed.count > 0
      ? [
          `${count(answer.healed.count, 'record')} healed: one flipped bit was found by the checksum. That can be ` +
            'wrong, if rarely: malachi explain healed.',
        ]
      : []),
    ...(leftOut > 0 ? ['With --include-out-of-sequence what is left out is written too.'] : []),
  ];
}

/**
 * What the new log file is good for, where that needs a word: a node counts records by their place, so one
 * that lacks some, or has others between them, must not come where a node reads it.
 */
export function placeLines(answer: Salvage, output: string): string[] {
  const { missing, outOfSequence, fromOffset, toOffset, logName, records } = answer;
  if (records > 0 && (missing.offsets > 0n || outOfSequence.kept)) {
    const why = missing.offsets > 0n ? 'missing offsets' : 'records out of sequence';
    return [
      `Keep the new file out of log roots: a node counts records by their place, and`,
      `would read those behind the ${why} under wrong ones.`,
      `  Next: malachi explain salvage`,
    ];
  }
  const isPiece = fromOffset !== null || toOffset !== null;
  if (isPiece || logName === null || basename(output) === logName) return [];
  const [from, to] = [output, join(dirname(output), logName)].map(shellWord);
  return [
    `The first offset asks for the name ${logName}: inspect and a node want it so.`,
    `  Next: mv -n -- ${from} ${to}`,
  ];
}
