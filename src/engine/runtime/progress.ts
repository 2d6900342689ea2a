export type ProgressUnit = 'bytes' | 'copies' | 'cases' | 'topics';

/**
 * Receives progress updates. A nested task with the same unit counts towards the outer task, whose
 * total must include it.
 */
export interface Progress {
  /** @param total `null` if not yet known. */
  begin(total: number | null, unit: ProgressUnit): void;
  /** Sets the total of the innermost task. */
  know(total: number): void;
  /** @param amount the units completed since the last call. */
  advance(amount: number): void;
  /** Ends the innermost task. */
  end(): void;
  /** Says what the outermost task is doing, such as `Scanning n1, n2`. */
  describe?(text: string): void;
  /** Leaves the terminal to another program. Returns a function that ends the pause. */
  pause?(): () => void;
}

/** Sums the known sizes. */
export function totalBytes(items: readonly ({ readonly bytes: number } | null)[]): number {
  return items.reduce((sum, item) => (item ? sum + item.bytes : sum), 0);
}

/** Runs `work` as a progress task, ending the task even on failure. */
export async function withProgress<T>(
  progress: Progress | undefined,
  total: number | null,
  unit: ProgressUnit,
  work: () => T | Promise<T>,
): Promise<T> {
  progress?.begin(total, unit);
  try {
    return await work();
  } finally {
    progress?.end();
  }
}

/**
 * Converts file positions to progress increments. Backward moves are ignored; they occur when bytes
 * after a corruption are reread.
 *
 * @param size positions are capped at this value.
 * @param from the starting position.
 */
export function forwardOnly(
  size: number,
  advance: (bytes: number) => void,
  from = 0,
): (position: number) => void {
  let farthest = from;
  return (position) => {
    const now = Math.min(position, size);
    if (now <= farthest) return;
    advance(now - farthest);
    farthest = now;
  };
}
