import type { FrameKernel } from './frame-kernel.js';
import { createKernel } from './create-kernel.js';

const idle: FrameKernel[] = [];

/**
 * Borrows a pooled kernel until the generator finishes. The generator has exclusive use of the
 * window, so scans of several files can be interleaved.
 */
export function* withKernel<T, Step = number>(
  use: (kernel: FrameKernel) => Generator<Step, T>,
): Generator<Step, T> {
  const kernel = idle.pop() ?? createKernel();
  try {
    return yield* use(kernel);
  } finally {
    idle.push(kernel);
  }
}
