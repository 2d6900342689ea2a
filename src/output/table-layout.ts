// The more common `string-width` builds an `Intl.Segmenter` on load, which takes longer than a short command.
import stringWidth from 'fast-string-width';
import { itemAt } from '../basics/lists.js';
import { abbreviateDistinct } from './words.js';

export interface Column {
  readonly head: string;
  readonly align?: 'left' | 'right';
  /** A heading above the adjacent columns that share it. It must not be wider than they are. */
  readonly group?: string;
  /**
   * Abbreviate this column if the table is too wide, unless distinct cells would become identical.
   * At most one column can be flexible.
   */
  readonly flexible?: boolean;
  /** First column only: if the table is too wide, print the value as a heading above its rows. */
  readonly title?: boolean;
  /** The column contains node names. Their common parts are omitted if the table is too wide. */
  readonly nodes?: boolean;
}

/** Plain text, with an optional function that colours it. */
export interface Cell {
  readonly text: string;
  readonly paint?: (text: string) => string;
}

export type CellRows = readonly (readonly Cell[])[];

/** Spaces between two cells. */
export const GAP = 2;
/** Indentation of a row below its title. */
export const INDENT = 2;
const MIN_FLEXIBLE_WIDTH = 16;

export interface TableLayout {
  readonly rows: CellRows;
  readonly widths: readonly number[];
  /** Whether each row's first cell is printed as a heading above the rows that share it. */
  readonly isTitled: boolean;
  /** The pattern of the full node names, or `null` if the names were not abbreviated. */
  readonly nodes: string | null;
}

/**
 * Fits rows to the terminal width. Tries these steps in order until the rows fit: abbreviate node
 * names, abbreviate the flexible column, turn the first column into headings. The terminal wraps
 * rows that are still too wide.
 *
 * @param minWidths minimum column widths.
 */
export function layOutTable(
  columns: readonly Column[],
  rows: CellRows,
  minWidths: readonly number[],
  terminalWidth: number,
): TableLayout {
  const measured = (candidate: CellRows) => ({
    rows: candidate,
    widths: widthsOf(candidate, minWidths),
  });
  const excess = (widths: readonly number[]): number =>
    widths.reduce((sum, width) => sum + width + GAP, -GAP) - terminalWidth;
  const full = measured(rows);
  if (excess(full.widths) <= 0) return { ...full, isTitled: false, nodes: null };
  const { rows: hostRows, nodes } = shortenNodes(columns, rows);
  const hosts = measured(hostRows);
  if (excess(hosts.widths) <= 0) return { ...hosts, isTitled: false, nodes };
  const short = measured(shortenFlexible(columns, hostRows, excess(hosts.widths)));
  if (excess(short.widths) <= 0 || columns[0]?.title !== true || columns.length === 1) {
    return { ...short, isTitled: false, nodes };
  }
  const overflow = excess([INDENT - GAP, ...hosts.widths.slice(1)]);
  const beside = columns.map((column, at) => (at === 0 ? { head: column.head } : column));
  const titled = overflow > 0 ? measured(shortenFlexible(beside, hostRows, overflow)) : hosts;
  return { ...titled, isTitled: true, nodes };
}

const PRINTABLE_ASCII = /^[ -~]*$/;

/** Returns the number of terminal columns that the text occupies. */
export function displayWidth(text: string): number {
  return PRINTABLE_ASCII.test(text) ? text.length : stringWidth(text);
}

/** Returns the width of the widest cell in each column. */
function widthsOf(rows: CellRows, minWidths: readonly number[]): number[] {
  const widths = [...minWidths];
  for (const row of rows) {
    row.forEach(({ text }, at) => {
      widths[at] = Math.max(itemAt(widths, at), displayWidth(text));
    });
  }
  return widths;
}

/** Abbreviates the flexible column, unless distinct cells would become identical. */
function shortenFlexible(columns: readonly Column[], rows: CellRows, excess: number): CellRows {
  const at = columns.findIndex(({ flexible }) => flexible === true);
  if (at < 0) return rows;
  const texts = rows.map((row) => itemAt(row, at).text);
  const width = Math.max(...texts.map(displayWidth), itemAt(columns, at).head.length);
  const abbreviations = abbreviateDistinct(texts, Math.max(MIN_FLEXIBLE_WIDTH, width - excess));
  return mapCells(rows, (text, column) =>
    column === at ? (abbreviations.get(text) ?? text) : text,
  );
}

/** Matches a node name, alone or after `SEGMENT/`. Groups: `program@`, host or address, domain. */
const NODE =
  /(?<=^|[\s/])([\w-]+@)([\w-]+|\d+(?:\.\d+){3})((?:\.[a-z\d-]+)*\.[a-z]{2,})?(?=$|[\s,])/gi;

/** Reduces node names to their hosts if all names share the same program and domain. */
function shortenNodes(
  columns: readonly Column[],
  rows: CellRows,
): Pick<TableLayout, 'rows' | 'nodes'> {
  const patterns = new Set<string>();
  for (const row of rows) {
    row.forEach(({ text }, at) => {
      if (columns[at]?.nodes !== true) return;
      for (const [name] of text.matchAll(NODE)) patterns.add(name.replace(NODE, '$1NAME$3'));
    });
  }
  const [nodes = null] = patterns;
  if (patterns.size !== 1) return { rows, nodes: null };
  const shortRows = mapCells(rows, (text, at) =>
    columns[at]?.nodes === true ? text.replace(NODE, '$2') : text,
  );
  return { rows: shortRows, nodes };
}

function mapCells(rows: CellRows, change: (text: string, column: number) => string): CellRows {
  return rows.map((row) => row.map((cell, at) => ({ ...cell, text: change(cell.text, at) })));
}
