import { itemAt } from '../basics/lists.js';
import { displayWidth } from './display-width.js';
import { shortenApart } from './words.js';

export interface Column {
  readonly head: string;
  readonly align?: 'left' | 'right';
  /**
   * Shortened where the table is wider than the terminal, unless different cells would then read the same:
   * then the terminal wraps the lines. At most one column is flexible.
   */
  readonly flexible?: boolean;
  /** Of the first column: where the rest is too wide for the terminal, it stands above the rows that share it. */
  readonly title?: boolean;
  /** It names nodes: what all their names share is left out where the table is too wide. */
  readonly nodes?: boolean;
}

/** A cell: its plain text, and what colours it. */
export interface Cell {
  readonly text: string;
  readonly paint?: (text: string) => string;
}

type CellRows = readonly (readonly Cell[])[];

/** Columns between two cells. */
export const GAP = 2;
/** How far the rest of a row stands in below its title. */
export const INDENT = 2;
const LEAST_FLEXIBLE_WIDTH = 16;

/** Rows as they are to be written. */
export interface TableLayout {
  readonly rows: CellRows;
  /** The first cell of a row stands on a line of its own, above the rows that share it. */
  readonly isTitled: boolean;
  /** How the names of nodes are written in full, if only what differs is left of them. */
  readonly nodes: string | null;
}

/**
 * Brings rows down to the width of a terminal, by as little as that takes: what the names of all nodes share is left
 * out, then a flexible column shortened, then the first cells get lines of their own. What is wider still, the terminal wraps.
 *
 * @param least widths that the columns have already.
 */
export function layOutTable(
  columns: readonly Column[],
  rows: CellRows,
  least: readonly number[],
  room: number,
): TableLayout {
  const excess = (candidate: CellRows, isTitled = false): number => {
    const widths = widthsOf(candidate, least);
    const beside = isTitled ? [INDENT - GAP, ...widths.slice(1)] : widths;
    return beside.reduce((sum, width) => sum + width + GAP, -GAP) - room;
  };
  if (excess(rows) <= 0) return { rows, isTitled: false, nodes: null };
  const { rows: hostRows, nodes } = shortenNodes(columns, rows);
  if (excess(hostRows) <= 0) return { rows: hostRows, isTitled: false, nodes };
  const shortRows = shortenFlexible(columns, hostRows, excess(hostRows));
  if (excess(shortRows) <= 0 || columns[0]?.title !== true || columns.length === 1) {
    return { rows: shortRows, isTitled: false, nodes };
  }
  const overflow = excess(hostRows, true);
  const beside = columns.map((column, at) => (at === 0 ? { head: column.head } : column));
  return {
    rows: overflow > 0 ? shortenFlexible(beside, hostRows, overflow) : hostRows,
    isTitled: true,
    nodes,
  };
}

/** Width of each column: that of its widest cell. */
export function widthsOf(rows: CellRows, least: readonly number[]): number[] {
  const widths = [...least];
  for (const row of rows) {
    row.forEach(({ text }, at) => {
      widths[at] = Math.max(itemAt(widths, at), displayWidth(text));
    });
  }
  return widths;
}

/** Shortens the cells of the flexible column, unless different ones would then read the same. */
function shortenFlexible(columns: readonly Column[], rows: CellRows, excess: number): CellRows {
  const at = columns.findIndex(({ flexible }) => flexible === true);
  if (at < 0) return rows;
  const texts = rows.map((row) => itemAt(row, at).text);
  const width = Math.max(...texts.map(displayWidth), itemAt(columns, at).head.length);
  const abbreviations = shortenApart(texts, Math.max(LEAST_FLEXIBLE_WIDTH, width - excess));
  return mapCells(rows, (text, column) =>
    column === at ? (abbreviations.get(text) ?? text) : text,
  );
}

/** A node's name alone, or behind that of a segment: the program, the host (or its address), and its domain. */
const NODE =
  /(?<=^|[\s/])([\w-]+@)([\w-]+|\d+(?:\.\d+){3})((?:\.[a-z\d-]+)*\.[a-z]{2,})?(?=$|[\s,])/gi;

/** Leaves the host where the rest of all names is the same. */
function shortenNodes(
  columns: readonly Column[],
  rows: CellRows,
): Pick<TableLayout, 'rows' | 'nodes'> {
  const around = new Set<string>();
  for (const row of rows) {
    row.forEach(({ text }, at) => {
      if (columns[at]?.nodes !== true) return;
      for (const [name] of text.matchAll(NODE)) around.add(name.replace(NODE, '$1NAME$3'));
    });
  }
  const [nodes = null] = around;
  if (around.size !== 1) return { rows, nodes: null };
  const shortRows = mapCells(rows, (text, at) =>
    columns[at]?.nodes === true ? text.replace(NODE, '$2') : text,
  );
  return { rows: shortRows, nodes };
}

function mapCells(rows: CellRows, change: (text: string, column: number) => string): CellRows {
  return rows.map((row) => row.map((cell, at) => ({ ...cell, text: change(cell.text, at) })));
}
