import type { DumpEnd } from '../../operations/dump/dump.js';
import type { DumpedRecords, FileDamage } from '../../operations/dump/dump-file.js';
import { renderCall } from '../command-line.js';
import { renderJson } from '../json.js';
import { recordJson, type ValueForm } from '../record-json.js';
import { recordColumns, recordLine, recordTableHead, type RecordColumns } from '../record-table.js';
import { salvageLine } from '../salvage-line.js';
import type { Style } from '../style.js';
import { count, number } from '../words.js';

/** `json` is the single document that `--json` selects. */
export type DumpFormat = 'table' | 'ndjson' | 'json';

/** Streams the output of `dump` one record at a time. */
export class DumpRenderer {
  readonly #format: DumpFormat;
  readonly #form: ValueForm;
  readonly #style: Style;
  #records = 0;
  #columns: RecordColumns | null = null;

  constructor(format: DumpFormat, form: ValueForm, style: Style) {
    this.#format = format;
    this.#form = form;
    this.#style = style;
  }

  *records({ source, records }: DumpedRecords): Generator<string> {
    for (const record of records) {
      const isFirst = this.#records === 0;
      this.#records++;
      if (this.#format === 'table') {
        this.#columns ??= recordColumns(source, record, this.#style);
        if (isFirst) yield recordTableHead(this.#columns, this.#style);
        yield recordLine(source, record, this.#form, this.#columns, this.#style);
        continue;
      }
      if (this.#format === 'json') yield isFirst ? `${DOCUMENT_HEAD}\n    ` : ',\n    ';
      yield* recordJson(source, record, this.#form);
      if (this.#format === 'ndjson') yield '\n';
    }
  }

  end(end: DumpEnd): string {
    if (this.#format === 'ndjson') return '';
    const { records, damages, gaps, errors } = end;
    if (this.#format === 'table') return records + errors.length === 0 ? 'No records.\n' : '';
    const summary = { records, damages: damages.length, gaps: gaps.length };
    const result = { damages, gaps, errors, summary };
    // Drop the schema line, which is already part of DOCUMENT_HEAD.
    const rest = renderJson('dump', result).replace(SCHEMA_LINE, '');
    return this.#records === 0 ? `${DOCUMENT_HEAD}],\n${rest}` : `\n  ],\n${rest}`;
  }
}

const SCHEMA_LINE = '{\n  "schema": "malachi.dump/1",\n';
const DOCUMENT_HEAD = `${SCHEMA_LINE}  "records": [`;

/** Describes where a file becomes unreadable and how much was skipped. */
export function describeDamage(damage: FileDamage): string {
  const { path, reason, position, unreadableBytes, shownFrom } = damage;
  const until = shownFrom === null ? '' : ` (output resumes at byte ${number(shownFrom)})`;
  return (
    `${path}: ${reason} at byte ${number(position)}: ` +
    `${count(unreadableBytes, 'byte')} not shown${until}${afterCorruptionText(damage)}.`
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
): string {
  const canSalvage = beyond !== null && beyond.newFrames > 0;
  return `  Next: ${canSalvage ? salvageLine(path, salvageDirectory) : renderCall({ name: 'inspect', operands: [path] })}`;
}
