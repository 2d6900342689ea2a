import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import type { Clock } from '../../../src/operations/scrub/clock.js';
import type { ScrubResult } from '../../../src/operations/scrub/scrub-result.js';
import { ScrubRun, type ScrubRequest } from '../../../src/operations/scrub/scrub.js';
import { tempDirectory } from '../disk/temp.js';
import { framesOf, logName, writeLog } from '../clusters/log-files.js';

/** A clock that advances on sleep, and slightly on every read. */
export class TestClock implements Clock {
  #nowMs = 0;
  readonly #startMs = Date.now();
  readonly #whileAsleep: () => void;

  constructor(whileAsleep: () => void = () => undefined) {
    this.#whileAsleep = whileAsleep;
  }

  nowMs(): number {
    return (this.#nowMs += 0.001);
  }

  wallMs(): number {
    return Math.floor(this.#startMs + this.nowMs());
  }

  sleepMs(ms: number): void {
    this.#nowMs += ms;
    this.#whileAsleep();
  }
}

export const NODE = 'malachi@n1';

/** Creates `segments` fenced copies, each with two files of five records. */
export function sealedRoot(root: string, segments: number): string[] {
  return Array.from({ length: segments }, (_, n) => {
    const directory = join(root, `events-r0-s${n}`);
    const paths = [0, 5].map((base) => writeLog(directory, base, framesOf(base, base + 5)));
    writeFileSync(join(directory, 'SEALED'), '');
    return paths;
  }).flat();
}

/** Creates a temporary log directory and a path for the state file next to it. */
export function place(segments = 2): { root: string; state: string; files: string[] } {
  const root = join(tempDirectory(), 'data');
  mkdirSync(root);
  return { root, state: join(dirname(root), 'n1.state'), files: sealedRoot(root, segments) };
}

export function seal(directory: string, base: number): void {
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, logName(base, '.sealed')), '');
}

/** Runs a scrub to completion. */
export async function scrubbed(
  root: string,
  statePath: string,
  options: Partial<ScrubRequest> & { readonly disk?: Disk } = {},
): Promise<ScrubResult> {
  const { disk = nodeDisk, ...request } = options;
  const run = new ScrubRun(disk, requestFor(root, statePath, request));
  try {
    await run.work();
    return run.result();
  } finally {
    run.close();
  }
}

function requestFor(root: string, statePath: string, request: Partial<ScrubRequest>): ScrubRequest {
  return {
    nodes: [{ node: NODE, root }],
    snapshot: null,
    statePath,
    bytesPerSecond: 50 * 2 ** 20,
    maxTimeMs: null,
    goalSeconds: 86400,
    accept: [],
    ignoreFormat: false,
    clock: new TestClock(),
    progress: undefined,
    ...request,
  };
}
