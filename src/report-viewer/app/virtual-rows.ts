/** Must match `--row` in matrix.css. */
export const ROW_PIXELS = 32;
/** Browsers limit element height to about 16.7 million pixels. */
const MAX_PIXELS = 15_000_000;
/** Extra rows rendered above and below the viewport, to avoid gaps during fast scrolling. */
const OVERSCAN_ROWS = 6;

/** Scroll geometry for a virtualized list of fixed-height rows. */
export class VirtualRows {
  /** Height of the scrollable content. */
  readonly pixels: number;
  /** Content pixels per scrolled pixel. Exceeds 1 only when the height is capped. */
  readonly #ratio: number;

  constructor(
    readonly count: number,
    readonly viewPixels: number,
  ) {
    const totalPixels = count * ROW_PIXELS;
    this.pixels = Math.min(totalPixels, MAX_PIXELS);
    this.#ratio =
      totalPixels === this.pixels ? 1 : (totalPixels - viewPixels) / (this.pixels - viewPixels);
  }

  /** Returns the range of row indexes to render. `to` is exclusive. */
  window(scrollTop: number): { readonly from: number; readonly to: number } {
    const first = Math.floor((scrollTop * this.#ratio) / ROW_PIXELS);
    const rowsInView = Math.ceil(this.viewPixels / ROW_PIXELS);
    return {
      from: Math.max(0, first - OVERSCAN_ROWS),
      to: Math.min(this.count, first + rowsInView + OVERSCAN_ROWS),
    };
  }

  /** Returns a row's vertical position within the scrollable content. */
  top(row: number, scrollTop: number): number {
    return row * ROW_PIXELS - scrollTop * this.#ratio + scrollTop;
  }

  /** Returns the nearest scroll position at which the row is visible. */
  reveal(row: number, scrollTop: number): number {
    const top = row * ROW_PIXELS;
    const first = scrollTop * this.#ratio;
    if (top < first) return top / this.#ratio;
    const last = first + this.viewPixels - ROW_PIXELS;
    return top > last ? (top - this.viewPixels + ROW_PIXELS) / this.#ratio : scrollTop;
  }
}
