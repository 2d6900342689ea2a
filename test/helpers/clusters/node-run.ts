import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { MalachiError } from '../../../src/errors.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { runToEnd, walkSteps } from '../../../src/format/scan/walk.js';
import { parseLogName } from '../../../src/format/layout/names.js';
import { Log } from '../../../src/store/log/log.js';
import { newRecord, smallKernel } from './store.js';

/** Simulated node activity between two `malachi` commands. */
export interface NodeRun {
  readonly preallocBytes?: number;
  /** Rolls to a new file after the first record. */
  readonly rolls?: boolean;
  /** Writes nothing if false. */
  readonly appends?: boolean;
}

export const NODE_RUNS: readonly NodeRun[] = [{}, { rolls: true }, { preallocBytes: 4096 }];

let runs = 0;

/**
 * Simulates a node: recovers the last file, appends two unique records and stops. Refuses only what
 * a real node would also refuse.
 */
export function runNode(directory: string, run: NodeRun): void {
  const { preallocBytes = 0, rolls = false, appends = true } = run;
  const segmentBytes = rolls ? 1 : 1 << 20;
  const options = { kernel: smallKernel, preallocBytes, segmentBytes };
  const log = nullIfRefused(() => Log.open(directory, options))?.log;
  if (!log) return;
  for (const part of appends ? ['first', 'second'] : [])
    log.append(newRecord(`${part} of run ${++runs}`));
  log.close();
}

/** Returns `null` if the operation is refused (exit code 4). Rethrows other errors. */
export function nullIfRefused<T>(use: () => T): T | null {
  try {
    return use();
  } catch (error) {
    if (error instanceof MalachiError && error.exitCode === 4) return null;
    throw error;
  }
}

const HEADER_BYTES = 10;

/** The frames that a node reads in a copy. */
export function readableRecords(directory: string, names = readdirSync(directory)): Buffer[] {
  const records: Buffer[] = [];
  for (const name of names) {
    const baseOffset = parseLogName(name);
    if (baseOffset === null) continue;
    const bytes = readFileSync(join(directory, name));
    const walk = walkSteps(memorySource(bytes), smallKernel, { baseOffset, parse: true });
    const { validBytes } = runToEnd(walk);
    for (let at = 0; at < validBytes;) {
      const end = at + HEADER_BYTES + bytes.readUInt32BE(at + 2);
      records.push(bytes.subarray(at, end));
      at = end;
    }
  }
  return records;
}

/** Asserts that every record is still in the copy or in the quarantine. */
export function expectNoneLost(
  records: readonly Buffer[],
  { directory, root }: { directory: string; root: string },
  where: string,
): void {
  // The quarantine stores trailing zeros as a count. A record without headers ends in four.
  const zeros = Buffer.alloc(4);
  const kept = [
    ...filesIn(directory),
    ...entriesOf(root).flatMap((entry) =>
      filesIn(entry).map((piece) => Buffer.concat([piece, zeros])),
    ),
  ];
  for (const record of records) {
    expect(
      kept.some((bytes) => bytes.includes(record)),
      `lost ${JSON.stringify(record.toString('latin1'))}: ${where}`,
    ).toBe(true);
  }
}

function filesIn(directory: string): Buffer[] {
  return readdirSync(directory).map((name) => readFileSync(join(directory, name)));
}

function entriesOf(root: string): string[] {
  const quarantine = join(root, 'quarantine');
  if (!existsSync(quarantine)) return [];
  return readdirSync(quarantine).map((name) => join(quarantine, name));
}
