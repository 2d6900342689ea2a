import { dirname } from 'node:path';
import { safeText } from '../../basics/safe-text.js';
import type { Style } from '../style.js';
import { Table, type Column, type Row } from '../table.js';

/** Streams file rows, starting a new table whenever the log directory changes. */
export class RootTables<T extends { readonly path: string }> {
  readonly #columns: readonly Column[];
  readonly #rowOf: (file: T) => Row;
  readonly #style: Style;
  #open: { readonly root: string; readonly table: Table } | null = null;

  constructor(columns: readonly Column[], rowOf: (file: T) => Row, style: Style) {
    this.#columns = columns;
    this.#rowOf = rowOf;
    this.#style = style;
  }

  add(file: T): string {
    const root = dirname(dirname(file.path));
    let text = '';
    if (this.#open?.root !== root) {
      text = `${this.end()}${this.#style.chalk.bold(safeText(root))}\n`;
      this.#open = { root, table: new Table(this.#columns, this.#style) };
    }
    return text + this.#open.table.add(this.#rowOf(file));
  }

  end(): string {
    return this.#open ? `${this.#open.table.end()}\n` : '';
  }
}
