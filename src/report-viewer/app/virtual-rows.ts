/** Height of a row in pixels; the style sheet has the same. */
export const ROW_PIXELS = 32;
/** Browsers cut elements that are higher than about 16.7 million pixels. */
const MOST_PIXELS = 15_000_000;
/** Rows beside those that are seen, so that a quick turn of the wheel shows no gap. */
const SPARE_ROWS = 6;

/** Where a list of rows of one height stands that is scrolled to a place. */
export class VirtualRows {
  /** Of the element that is scrolled. */
  readonly pixels: number;
  /** Pixels of rows that one pixel of scrolling passes: above 1 only where the list is cut in height. */
  readonly #ratio: number;

  constructor(
    readonly count: number,
    readonly viewPixels: number,
  ) {
    const totalPixels = count * ROW_PIXELS;
    this.pixels = Math.min(totalPixels, MOST_PIXELS);
    this.#ratio =
      totalPixels === this.pixels ? 1 : (totalPixels - viewPixels) / (this.pixels - viewPixels);
  }

  /** Places of the rows to draw, the end not included. */
  window(scrollTop: number): { readonly from: number; readonly to: number } {
    const first = Math.floor((scrollTop * this.#ratio) / ROW_PIXELS);
    const rowsInView = Math.ceil(this.viewPixels / ROW_PIXELS);
    return {
      from: Math.max(0, first - SPARE_ROWS),
      to: Math.min(this.count, first + rowsInView + SPARE_ROWS),
    };
  }

  /** Where a row stands in the element. */
  top(row: number, scrollTop: number): number {
    return row * ROW_PIXELS - scrollTop * this.#ratio + scrollTop;
  }

  /** Where to scroll to so that a row is seen; as it is if it is. */
  reveal(row: number, scrollTop: number): number {
    const top = row * ROW_PIXELS;
    const first = scrollTop * this.#ratio;
    if (top < first) return top / this.#ratio;
    const last = first + this.viewPixels - ROW_PIXELS;
    return top > last ? (top - this.viewPixels + ROW_PIXELS) / this.#ratio : scrollTop;
  }
}
