/*
 * Borderless tables. `table-layout.ts` fits the cells to the terminal and cli-table3 draws them.
 * cli-table3 needs all rows at once and takes quadratic time, so longer listings are streamed as
 * padded lines that look the same.
 */
import { createRequire } from 'node:module';
import type CliTable from 'cli-table3';
import { itemAt } from '../basics/lists.js';
import { safeText } from '../basics/safe-text.js';
import type { Style } from './style.js';
import {
  displayWidth,
  GAP,
  INDENT,
  layOutTable,
  type Cell,
  type CellRows,
  type Column,
} from './table-layout.js';

export type { Cell, Column } from './table-layout.js';

export type Row = readonly (Cell | string)[];

/** Batch size for streamed listings. A later batch can widen a column from that point on. */
const BATCH_ROWS = 1000;
/** The most rows that cli-table3 draws without a noticeable delay. */
const DRAWN_ROWS = 100;

/** Renders a complete table, fitted to the terminal where possible. */
export function renderTable(
  columns: readonly Column[],
  rows: readonly Row[],
  style: Style,
): string {
  const table = new Table(columns, style, Infinity);
  return rows.map((row) => table.add(row)).join('') + table.end();
}

/** Renders any number of rows incrementally. Write each returned string immediately. */
export class Table {
  readonly #columns: readonly Column[];
  readonly #style: Style;
  readonly #batchRows: number;
  #batch: Cell[][] = [];
  /** Column widths so far; `null` before the first batch. */
  #widths: readonly number[] | null = null;
  #title: string | null = null;

  constructor(columns: readonly Column[], style: Style, batchRows = BATCH_ROWS) {
    this.#columns = columns;
    this.#style = style;
    this.#batchRows = batchRows;
  }

  add(row: Row): string {
    const text = this.#batch.length < this.#batchRows ? '' : this.#render(padRows);
    this.#batch.push(row.map(toCell));
    return text;
  }

  end(): string {
    const isShort = this.#widths === null && this.#batch.length <= DRAWN_ROWS;
    return this.#render(isShort ? drawRows : padRows);
  }

  #render(format: typeof padRows): string {
    const { chalk, columns: terminalWidth } = this.#style;
    const heads = this.#columns.map(({ head }) => ({ text: head, paint: chalk.dim }));
    const minWidths = this.#widths ?? heads.map(({ text }) => displayWidth(text));
    const { rows, widths, isTitled, nodes } = layOutTable(
      this.#columns,
      this.#batch,
      minWidths,
      terminalWidth,
    );
    const hasHeads = this.#widths === null;
    const allRows = hasHeads ? [heads, ...rows] : rows;
    this.#widths = widths;
    this.#batch = [];
    const first = isTitled ? 1 : 0;
    const cells = isTitled ? allRows.map((row) => row.slice(first)) : allRows;
    const [columns, shownWidths] = [this.#columns.slice(first), widths.slice(first)];
    const groups = hasHeads ? groupHeadings(columns, shownWidths) : '';
    const groupLine = groups && `${' '.repeat(isTitled ? INDENT : 0)}${chalk.dim(groups)}\n`;
    const lines = format(columns, cells, shownWidths).map((line, at) => {
      const prefix = isTitled ? this.#titlePrefix(itemAt(itemAt(allRows, at), 0)) : '';
      return `${prefix}${line.trimEnd()}\n`;
    });
    const note = nodes === null ? '' : `${chalk.dim(`Full node names: ${nodes}`)}\n`;
    return groupLine + lines.join('') + note;
  }

  /** Returns a row's indentation, preceded by a title line if the title has changed. */
  #titlePrefix(cell: Cell): string {
    const title = cell.text === this.#title ? '' : `${painted(cell)}\n`;
    this.#title = cell.text;
    return title + ' '.repeat(INDENT);
  }
}

/** Returns the line of group headings, each extended with dashes over its columns. Empty without groups. */
function groupHeadings(columns: readonly Column[], widths: readonly number[]): string {
  const spans: { readonly group: string | undefined; width: number }[] = [];
  for (const [at, { group }] of columns.entries()) {
    const [last, width] = [spans.at(-1), itemAt(widths, at)];
    if (last && last.group === group) last.width += GAP + width;
    else spans.push({ group, width });
  }
  return spans
    .map(({ group, width }) => (group ? `${group} `.padEnd(width, '-') : ' '.repeat(width)))
    .join(' '.repeat(GAP))
    .trimEnd();
}

const BORDERLESS = {
  top: '',
  'top-mid': '',
  'top-left': '',
  'top-right': '',
  bottom: '',
  'bottom-mid': '',
  'bottom-left': '',
  'bottom-right': '',
  left: '',
  'left-mid': '',
  mid: '',
  'mid-mid': '',
  right: '',
  'right-mid': '',
  middle: ' '.repeat(GAP),
};

function drawRows(columns: readonly Column[], rows: CellRows): string[] {
  // Loaded on first use, so that --json runs skip it. scripts/bundle.mjs rewrites this call.
  const Grid = createRequire(import.meta.url)('cli-table3') as typeof CliTable;
  const grid = new Grid({
    chars: BORDERLESS,
    colAligns: columns.map(({ align = 'left' }) => align),
    style: { head: [], border: [], compact: true, 'padding-left': 0, 'padding-right': 0 },
  });
  grid.push(...rows.map((row) => row.map(painted)));
  return grid.toString().split('\n');
}

function padRows(columns: readonly Column[], rows: CellRows, widths: readonly number[]): string[] {
  const pad = (cell: Cell, at: number): string => {
    const padding = ' '.repeat(itemAt(widths, at) - displayWidth(cell.text));
    return columns[at]?.align === 'right' ? padding + painted(cell) : painted(cell) + padding;
  };
  return rows.map((row) => row.map(pad).join(' '.repeat(GAP)));
}

function painted({ text, paint }: Cell): string {
  return paint?.(text) ?? text;
}

function toCell(cell: Cell | string): Cell {
  return typeof cell === 'string'
    ? { text: safeText(cell) }
    : { ...cell, text: safeText(cell.text) };
}

/** A table to print later. Rows are buffered as rendered text, which uses far less memory. */
export class BufferedTable {
  readonly #table: Table;
  #text = '';
  #isEmpty = true;

  constructor(columns: readonly Column[], style: Style) {
    this.#table = new Table(columns, style);
  }

  add(row: Row): void {
    this.#isEmpty = false;
    this.#text += this.#table.add(row);
  }

  /** Returns the table followed by `below`, or an empty string if there are no rows. */
  end(below: string): string {
    return this.#isEmpty ? '' : this.#text + this.#table.end() + below;
  }
}

export const COPY_COLUMN: Column = { head: 'COPY', flexible: true, title: true, nodes: true };

/** The leading columns of every table of log files. */
export const FILE_COLUMNS: readonly Column[] = [
  { head: 'SEGMENT', flexible: true, title: true },
  { head: 'BASE OFFSET', align: 'right' },
];

/** The records that a node can read: those before the first corruption. */
export const READABLE_RECORDS: Column = { head: 'READABLE RECORDS', align: 'right' };

/** The readable records, and the sealed length if there is one, such as `33/30`. */
export const READABLE_OF_SEALED: Column = { head: 'READABLE/SEALED', align: 'right' };
