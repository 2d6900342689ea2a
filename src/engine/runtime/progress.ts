/** What work is counted in. */
export type ProgressUnit = 'bytes' | 'copies' | 'cases' | 'topics';

/**
 * Hears how work goes on. Work may begin inside other work of the same unit: then it counts towards the
 * outer one, whose total includes it.
 */
export interface Progress {
  /** @param total `null` if that is not known beforehand. */
  begin(total: number | null, unit: ProgressUnit): void;
  /** The total of what was begun last, once it is known. */
  know(total: number): void;
  /** @param amount what was done since the last call, in the work's unit. */
  advance(amount: number): void;
  /** Ends what was begun last. */
  end(): void;
}

/** Bytes of work in all, as far as is known. */
export function totalBytes(items: readonly ({ readonly bytes: number } | null)[]): number {
  return items.reduce((sum, item) => (item ? sum + item.bytes : sum), 0);
}

/** Does work between the beginning and the end of its progress, however it ends. */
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
 * Turns the positions that are reached in a file into progress: behind a damage the bytes are read again,
 * and progress cannot go back.
 *
 * @param size the file's, in bytes, as far as it is known: nothing counts beyond it.
 * @param from position in front of which nothing counts.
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
