import { expect, test } from 'vitest';
import type { Interruptible } from '../../../src/basics/interruptible.js';
import { isTimeSliceOver } from '../../../src/engine/runtime/event-loop.js';
import { runToOutcome } from '../../../src/engine/runtime/jobs.js';

function* useUpTimeSlice(): Interruptible<void> {
  while (!isTimeSliceOver()) yield* [];
}

test('events are handled between jobs that never yield', async () => {
  const job = { path: 'file', bytes: 1 };
  await runToOutcome(job, useUpTimeSlice);
  let isHandled = false;
  setImmediate(() => (isHandled = true));
  await runToOutcome(job, useUpTimeSlice);
  expect(isHandled).toBe(true);
});
