import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import type { FoundFrame } from '../../../src/format/scan/find-frames.js';
import { framesOf, rawFrames } from '../../../src/operations/salvage/frame-span.js';
import type { SalvageFindings } from '../../../src/operations/salvage/ledger.js';
import { resolveSalvageInput } from '../../../src/operations/salvage/salvage-input.js';
import { salvage as salvageFiles } from '../../../src/operations/salvage/salvage.js';
import type { OffsetFilter } from '../../../src/policy/segment/salvage/split-run.js';
import { logName, writeLog } from '../clusters/log-files.js';
import { tempDirectory } from '../disk/temp.js';

export interface Salvaged {
  readonly offsets: number[];
  readonly log: Buffer;
  readonly frames: FoundFrame[];
  readonly findings: SalvageFindings;
}

/** Salvages the files of one log. A single file without a base offset gets a non-numeric name. */
export async function salvage(
  file: Uint8Array | readonly [baseOffset: number, bytes: Uint8Array][],
  includeOutOfSequence = false,
  baseOffset: bigint | null = null,
  range: OffsetFilter = { from: null, to: null },
  healBits = false,
): Promise<Salvaged> {
  const directory = join(tempDirectory(), 'events-r0-s0');
  mkdirSync(directory);
  let path = directory;
  if (file instanceof Uint8Array) {
    path = join(directory, baseOffset === null ? 'damaged.bin' : logName(Number(baseOffset)));
    writeFileSync(path, file);
  } else {
    for (const [base, bytes] of file) writeLog(directory, base, bytes);
  }
  const frames: FoundFrame[] = [];
  const written: Uint8Array[] = [];
  const findings = await salvageFiles(
    nodeDisk,
    resolveSalvageInput(nodeDisk, path, {}),
    { includeOutOfSequence, range, healBits },
    (source, span, ...file) => {
      frames.push(...framesOf(source, span));
      return rawFrames(source, span, ...file);
    },
    { write: (piece) => void written.push(piece), isGone: false },
  );
  const offsets = frames.map(({ offset }) => Number(offset));
  return { offsets, frames, log: Buffer.concat(written), findings };
}

/** The offsets and reasons of the frames that were left out. */
export function leftOut({ findings }: Salvaged): [number, string][] {
  return findings.outOfSequence.list.map(({ offset, reason }) => [Number(offset), reason]);
}
