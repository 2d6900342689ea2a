import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { cellAfterKey, type GridCell } from './grid-keys.js';
import { ROW_PIXELS, VirtualRows } from './virtual-rows.js';

/** The cell that takes the keyboard focus when the grid has it. */
interface Cursor extends GridCell {
  /** `reveal` also scrolls the page and the columns to the cell. `focus` reveals and focuses it. */
  readonly effect: 'none' | 'reveal' | 'focus';
}

/** Tracks the scroll position and the cursor, and selects the rows to render. */
export function useVirtualGrid(rows: number, columns: number) {
  const scroller = useRef<HTMLDivElement>(null);
  const [scrolled, setScrolled] = useState(0);
  const [viewPixels, setViewPixels] = useState(600);
  const [cursor, setCursor] = useState<Cursor>({ row: 0, column: 0, effect: 'none' });
  const virtual = useMemo(() => new VirtualRows(rows, viewPixels), [rows, viewPixels]);

  useLayoutEffect(() => {
    const element = scroller.current;
    if (!element) return;
    const observer = new ResizeObserver(() =>
      setViewPixels(Math.max(ROW_PIXELS, element.clientHeight - ROW_PIXELS)),
    );
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  useLayoutEffect(() => {
    if (cursor.effect === 'none') return;
    const cell = scroller.current?.querySelector<HTMLElement>('[tabindex="0"]');
    if (cursor.effect === 'focus') cell?.focus({ preventScroll: true });
    cell?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
  }, [cursor]);

  const { from, to } = virtual.window(scrolled);
  const renderedRows = Array.from({ length: Math.max(0, to - from) }, (_, n) => from + n);
  // The cursor's row keeps its place in the order, because moving an element drops its focus.
  if (cursor.row < Math.min(from, rows)) renderedRows.unshift(cursor.row);
  else if (cursor.row >= to && cursor.row < rows) renderedRows.push(cursor.row);

  const moveTo = ({ row, column }: GridCell, effect: Cursor['effect']): void => {
    const element = scroller.current;
    if (!element) return;
    setCursor({ row, column, effect });
    element.scrollTop = virtual.reveal(row, element.scrollTop);
    setScrolled(element.scrollTop);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const page = Math.max(1, Math.floor(viewPixels / ROW_PIXELS) - 1);
    const next = cellAfterKey(event, cursor, { rows, columns, page });
    if (next === null) return;
    event.preventDefault();
    moveTo(next, 'focus');
  };

  return { scroller, virtual, renderedRows, scrolled, setScrolled, cursor, moveTo, onKeyDown };
}
