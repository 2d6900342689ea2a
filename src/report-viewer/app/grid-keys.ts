/** Zero-based cell coordinates, excluding the header row. */
export interface GridCell {
  readonly row: number;
  readonly column: number;
}

export interface GridSize {
  readonly rows: number;
  readonly columns: number;
  /** Number of rows moved by Page Up and Page Down. */
  readonly page: number;
}

/** Returns the cell to focus after a key press, or `null` if it is not a navigation key. */
export function cellAfterKey(
  { key, ctrlKey, metaKey }: Pick<KeyboardEvent, 'key' | 'ctrlKey' | 'metaKey'>,
  { row, column }: GridCell,
  { rows, columns, page }: GridSize,
): GridCell | null {
  const clamp = (to: GridCell): GridCell => ({
    row: Math.max(0, Math.min(rows - 1, to.row)),
    column: Math.max(0, Math.min(columns - 1, to.column)),
  });
  const hasModifier = ctrlKey || metaKey;
  switch (key) {
    case 'ArrowDown':
      return clamp({ row: row + 1, column });
    case 'ArrowUp':
      return clamp({ row: row - 1, column });
    case 'ArrowRight':
      return clamp({ row, column: column + 1 });
    case 'ArrowLeft':
      return clamp({ row, column: column - 1 });
    case 'PageDown':
      return clamp({ row: row + page, column });
    case 'PageUp':
      return clamp({ row: row - page, column });
    case 'Home':
      return clamp({ row: hasModifier ? 0 : row, column: 0 });
    case 'End':
      return clamp({ row: hasModifier ? rows : row, column: columns });
    default:
      return null;
  }
}
