import { itemAt } from '../basics/lists.js';
import { displayWidth } from './display-width.js';
import { safeText } from './safe-text.js';
import type { Style } from './style.js';
import { GAP, INDENT, layOutTable, widthsOf, type Cell, type Column } from './table-layout.js';

export type { Cell, Column } from './table-layout.js';

export type Row = readonly (Cell | string)[];

/** A long table is written in parts of so many rows: what comes later can widen a column, but only from there on. */
const ROWS_IN_PART = 1000;

/** Renders rows without lines between them, as wide as the terminal at most. */
export function renderTable(
  columns: readonly Column[],
  rows: readonly Row[],
  style: Style,
): string {
  const table = new Table(columns, style, Infinity);
  return rows.map((row) => table.add(row)).join('') + table.end();
}

/** The same for rows that come one at a time, and however many: what it returns is to be written at once. */
export class Table {
  readonly #columns: readonly Column[];
  readonly #style: Style;
  readonly #rowsInPart: number;
  #part: Cell[][] = [];
  /** `null` before the first part. */
  #widths: readonly number[] | null = null;
  #title: string | null = null;

  constructor(columns: readonly Column[], style: Style, rowsInPart = ROWS_IN_PART) {
    this.#columns = columns;
    this.#style = style;
    this.#rowsInPart = rowsInPart;
  }

  add(row: Row): string {
    this.#part.push(row.map(toCell));
    return this.#part.length < this.#rowsInPart ? '' : this.#render();
  }

  end(): string {
    return this.#part.length > 0 || this.#widths === null ? this.#render() : '';
  }

  #render(): string {
    const { chalk, columns: room } = this.#style;
    const heads = this.#columns.map(({ head }) => ({ text: head, paint: chalk.dim }));
    const least = this.#widths ?? heads.map(({ text }) => displayWidth(text));
    const { rows, isTitled, nodes } = layOutTable(this.#columns, this.#part, least, room);
    const widths = widthsOf(rows, least);
    const allRows = this.#widths === null ? [heads, ...rows] : rows;
    this.#widths = widths;
    this.#part = [];
    const lines = allRows.map((row) =>
      isTitled ? this.#renderTitled(widths, row) : renderRow(this.#columns, widths, row),
    );
    const note = nodes === null ? '' : `${chalk.dim(`A node's whole name: ${nodes}`)}\n`;
    return lines.join('') + note;
  }

  #renderTitled(widths: readonly number[], row: readonly Cell[]): string {
    const { text, paint } = itemAt(row, 0);
    const title = text === this.#title ? '' : `${paint?.(text) ?? text}\n`;
    this.#title = text;
    return (
      title + ' '.repeat(INDENT) + renderRow(this.#columns.slice(1), widths.slice(1), row.slice(1))
    );
  }
}

function renderRow(
  columns: readonly Column[],
  widths: readonly number[],
  row: readonly Cell[],
): string {
  const cells = row.map(({ text, paint }, at) => {
    const padding = ' '.repeat(itemAt(widths, at) - displayWidth(text));
    const content = paint?.(text) ?? text;
    return columns[at]?.align === 'right' ? padding + content : content + padding;
  });
  return `${cells.join(' '.repeat(GAP)).trimEnd()}\n`;
}

function toCell(cell: Cell | string): Cell {
  return typeof cell === 'string'
    ? { text: safeText(cell) }
    : { ...cell, text: safeText(cell.text) };
}

/** A table that is shown after another one. It is held as text, which takes a fraction of the memory of its rows. */
export class HeldTable {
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

  /** The table and what is to stand below it; nothing if it has no row. */
  end(below: string): string {
    return this.#isEmpty ? '' : this.#text + this.#table.end() + below;
  }
}

export const COPY_COLUMN: Column = { head: 'COPY', flexible: true, title: true, nodes: true };

/** What a table of log files begins with. */
export const FILE_COLUMNS: readonly Column[] = [
  { head: 'SEGMENT', flexible: true, title: true },
  { head: 'BASE OFFSET', align: 'right' },
];
