import { dirname } from 'node:path';
import type { DumpEnd } from '../../operations/dump/dump.js';
import type { DumpedRecords, FileDamage } from '../../operations/dump/dump-file.js';
import type { DumpScope } from '../../operations/dump/select-files.js';
import { renderJson } from '../../json/json-output.js';
import { recordColumns, recordLine, recordTableHead, type RecordColumns } from '../record-table.js';
import { quoted, safeText } from '../../basics/safe-text.js';
import { salvageCall, type OnHost } from '../salvage-call.js';
import type { Style } from '../style.js';
import { count, number } from '../words.js';
import { renderCommand } from '../../policy/commands/command-call.js';
import { recordJson, type ValueForm } from '../../format/frame/record-json.js';
import { ignoredNotes } from '../../policy/volumes/layout-notes.js';
import {
  lostStretchText,
  SEAL_MAY_EXPLAIN,
  type DeclaredLoss,
} from '../../policy/segment/findings/declared-loss.js';

/** `json` is the single document that `--json` selects. */
export type DumpFormat = 'table' | 'ndjson' | 'json';

/** How a search differs from a plain dump of one file or segment. */
export interface DumpLayout {
  /** Labels of the segment directories. If present, each record is shown with its segment. */
  readonly labels: DumpScope['labels'];
  /** A log directory was given, or a filter. */
  readonly isSearch: boolean;
}

const PLAIN_DUMP: DumpLayout = { labels: null, isSearch: false };
const SEGMENT_HEAD = 'SEGMENT';

/** Streams the output of `dump` one record at a time. */
export class DumpRenderer {
  readonly #format: DumpFormat;
  readonly #form: ValueForm;
  readonly #style: Style;
  readonly #scope: DumpLayout;
  /** Width of the segment column; 0 for none. A terminal gets a heading per segment instead. */
  readonly #segmentWidth: number = 0;
  #records = 0;
  #columns: RecordColumns | null = null;
  #heading: string | null = null;

  constructor(format: DumpFormat, form: ValueForm, style: Style, scope = PLAIN_DUMP) {
    this.#format = format;
    this.#form = form;
    this.#style = style;
    this.#scope = scope;
    if (!scope.labels || style.columns !== Infinity) return;
    this.#segmentWidth = [...scope.labels.values()].reduce(
      (width, label) => Math.max(width, safeText(label).length),
      SEGMENT_HEAD.length,
    );
  }

  records(group: DumpedRecords): Generator<string> {
    return this.#format === 'table' ? this.#tableLines(group) : this.#jsonChunks(group);
  }

  *#tableLines({ file, source, records }: DumpedRecords): Generator<string> {
    const style = this.#style;
    const label = this.#scope.labels?.get(dirname(file.path));
    const cell = label === undefined ? '' : this.#segmentCell(safeText(label));
    for (const record of records) {
      if (!this.#columns) {
        this.#columns = recordColumns(source, record, style);
        yield (
          style.chalk.dim(this.#segmentCell(SEGMENT_HEAD)) + recordTableHead(this.#columns, style)
        );
      }
      if (label !== undefined && cell === '' && label !== this.#heading) {
        this.#heading = label;
        yield `${style.chalk.bold(safeText(label))}\n`;
      }
      yield cell + recordLine(source, record, this.#form, this.#columns, style);
    }
  }

  #segmentCell(text: string): string {
    return this.#segmentWidth === 0 ? '' : `${text.padEnd(this.#segmentWidth)}  `;
  }

  *#jsonChunks({ file, source, records }: DumpedRecords): Generator<string> {
    const origin = this.#scope.labels
      ? `"segment":${quoted(file.segment)},"path":${quoted(file.path)},`
      : '';
    for (const record of records) {
      if (this.#format === 'json') yield this.#records === 0 ? `${DOCUMENT_HEAD}\n    ` : ',\n    ';
      this.#records++;
      yield* recordJson(source, record, this.#form, origin);
      if (this.#format === 'ndjson') yield '\n';
    }
  }

  end(end: DumpEnd): string {
    if (this.#format === 'ndjson') return '';
    const { records, damages, gaps, lost, errors } = end;
    if (this.#format === 'table') {
      if (records + errors.length > 0) return '';
      if (!this.#scope.isSearch) return 'No records.\n';
      return isIncomplete(end) ? '' : 'No matching records.\n';
    }
    const summary = { records, damages: damages.length, gaps: gaps.length };
    const result = { damages, gaps, ...(lost.length > 0 && { lost }), errors, summary };
    // Drop the schema line, which is already part of DOCUMENT_HEAD.
    const rest = renderJson('dump', result).replace(SCHEMA_LINE, '');
    return this.#records === 0 ? `${DOCUMENT_HEAD}],\n${rest}` : `\n  ],\n${rest}`;
  }
}

const SCHEMA_LINE = '{\n  "schema": "malachi.dump/1",\n';
const DOCUMENT_HEAD = `${SCHEMA_LINE}  "records": [`;

/** Whether a search may have missed records. Overlapping files hide no records. */
export function isIncomplete({ damages, gaps, errors }: DumpEnd): boolean {
  return damages.length > 0 || gaps.some(({ kind }) => kind === 'missing') || errors.length > 0;
}

export const INCOMPLETE_SEARCH =
  'The search is incomplete: the data reported above could not be searched.';

/** Explains why `--topic` may have selected less than the user expects. */
export function scopeNotes({ absentTopics, unidentified, ignored }: DumpScope): string[] {
  return [
    ...absentTopics.map((topic) => `Found no log files of topic ${topic}.`),
    ...unidentified.map((path) => `${path}: not searched: the name does not identify a topic.`),
    ...ignoredNotes(ignored),
  ];
}

export function describeSkipped(loss: DeclaredLoss): string {
  return `${loss.path}: skipped ${lostStretchText(loss)}, which the seal declares lost.`;
}

/** Describes where a file becomes unreadable and how much was skipped. */
export function describeDamage(damage: FileDamage): string {
  const { path, reason, position, unreadableBytes, shownFrom } = damage;
  const until = shownFrom === null ? '' : ` (output resumes at byte ${number(shownFrom)})`;
  return (
    `${path}: ${reason} at byte ${number(position)}: ` +
    `${count(unreadableBytes, 'byte')} not shown${until}${afterCorruptionText(damage)}.` +
    (damage.mayBeDeclared ? ` ${SEAL_MAY_EXPLAIN}` : '')
  );
}

function afterCorruptionText({ beyond }: FileDamage): string {
  if (!beyond) return ' (too large to search for intact records with --limit)';
  const { frames, newFrames } = beyond;
  if (newFrames > 0) return `, with ${count(newFrames, 'intact record')} after the corruption`;
  return frames > 0 ? ', with only old versions of records after the corruption' : '';
}

/**
 * Suggests `salvage` if intact records follow the corruption, and `inspect` otherwise.
 *
 * @param salvageDirectory returns the directory for salvaged files.
 */
export function nextAfterDamage(
  { path, beyond }: FileDamage,
  salvageDirectory: () => string,
  onHost: OnHost = (call) => call,
): string {
  const canSalvage = beyond !== null && beyond.newFrames > 0;
  const call = canSalvage
    ? salvageCall(path, salvageDirectory)
    : { name: 'inspect', operands: [path] };
  return `  Next: ${renderCommand(onHost(call))}`;
}
