import type { Progress, ProgressUnit } from '../../../src/engine/runtime/progress.js';

/** The progress reported by one task. */
export interface RecordedTask {
  total: number | null;
  readonly unit: ProgressUnit;
  /** Total progress, followed by the number of advances and the largest advance. */
  done: number;
  steps: number;
  largest: number;
  ended: boolean;
}

/** Records progress. A negative advance or an advance outside a task is an error. */
export function progressRecorder(): {
  readonly progress: Progress;
  readonly heard: RecordedTask[];
} {
  const heard: RecordedTask[] = [];
  const open: RecordedTask[] = [];
  const current = (): RecordedTask => {
    const last = open.at(-1);
    if (!last) throw new Error('progress outside of any work');
    return last;
  };
  const progress: Progress = {
    begin: (total, unit) => {
      const work = { total, unit, done: 0, steps: 0, largest: 0, ended: false };
      heard.push(work);
      open.push(work);
    },
    know: (total) => {
      current().total = total;
    },
    advance: (done) => {
      if (done < 0) throw new Error(`progress went back by ${-done}`);
      current();
      // A nested task also advances its parents.
      for (const work of open) {
        work.done += done;
        work.steps++;
        work.largest = Math.max(work.largest, done);
      }
    },
    end: () => {
      current().ended = true;
      open.pop();
    },
  };
  return { progress, heard };
}
