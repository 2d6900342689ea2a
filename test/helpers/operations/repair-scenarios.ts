import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { fileStem } from '../../../src/format/layout/names.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import {
  resumeInterruptedRepair,
  type InterruptedChange,
} from '../../../src/engine/commit/interrupted-change.js';
import { applyRepair } from '../../../src/engine/repair/rebuild-copies.js';
import { prepareRepairSteps } from '../../../src/engine/repair/prepare.js';
import type {
  CopyRebuild,
  FileRebuild,
  RepairFilePart,
  SeenFile,
} from '../../../src/policy/segment/model/rebuild.js';
import {
  SEGMENT,
  frameOf,
  frames,
  makeCopy,
  rotAt,
  tornAt,
  type CopySpec,
  type MadeCopy,
} from '../clusters/copies.js';
import { withoutProcesses } from '../disk/quiet-disk.js';
import { clearanceOf } from './locking.js';

/** The initial state of a copy and its expected files after repair. */
export interface RepairScenario {
  /** `null` for a copy that is missing. */
  readonly spec: CopySpec | null;
  readonly end: number;
  /** Base offsets of the expected files. */
  readonly bases: readonly number[];
  /** The segment is active: the last file stays open, and the copy is not fenced. */
  readonly active?: boolean;
}

export const REPAIR_SCENARIOS: Record<string, RepairScenario> = {
  'rot in the only file': {
    spec: {
      end: 6,
      files: [
        {
          base: 0,
          records: 2,
          tail: Buffer.concat([rotAt(2), frames(4, 6)]),
          sealed: true,
          sidecar: Buffer.alloc(16),
          manifested: true,
        },
      ],
    },
    end: 6,
    bases: [0],
  },
  'a file missing, the last one torn': {
    spec: {
      end: 9,
      files: [
        { base: 0, records: 3, sealed: true, sidecar: Buffer.from('no index at all!') },
        { base: 6, records: 1, tail: Buffer.concat([tornAt(7), Buffer.alloc(100)]) },
      ],
      others: { SETTLED: 'end_offset=9\nrecords=9\nbyte_size=1\n' },
    },
    end: 9,
    bases: [0, 3, 6],
  },
  'files that overlap': {
    spec: {
      end: 8,
      files: [
        { base: 0, records: 5, sealed: true, sidecar: Buffer.alloc(0), manifested: true },
        { base: 3, records: 3, sealed: true, manifested: true },
        { base: 7, records: 0 },
      ],
      others: { SEALED: '' },
    },
    end: 8,
    bases: [0, 5],
  },
  'a missing copy': { spec: null, end: 5, bases: [0, 2] },
  'an active copy with rot': {
    spec: {
      end: 7,
      files: [
        { base: 0, records: 3 },
        { base: 3, records: 1, tail: rotAt(4) },
      ],
    },
    end: 6,
    bases: [0, 3],
    active: true,
  },
};

/** Creates the scenario's copy and a donor that contains every record. */
export function makeBroken(root: string, { spec, end }: RepairScenario): MadeCopy {
  const donor = donorOf(root);
  mkdirSync(dirname(donor), { recursive: true });
  writeFileSync(donor, frames(0, end));
  const copy = makeCopy(root, spec ?? { end, files: [] });
  if (!spec) rmSync(copy.directory, { recursive: true });
  return copy;
}

export function donorOf(root: string): string {
  return join(root, 'donor', SEGMENT, `${fileStem(0n)}.log`);
}

export interface RepairRunOptions {
  readonly begun: InterruptedChange | null;
  readonly entry: string | null;
}

/** Repairs one copy as `malachi repair --apply` does, resuming any interrupted repair first. */
export function repairScenarioCopy(
  disk: Disk,
  copy: MadeCopy,
  scenario: RepairScenario,
  quarantine: string | null = join(copy.root, 'quarantine'),
): RepairRunOptions {
  const quiet = withoutProcesses(disk);
  const place = { directory: copy.directory, logRoot: copy.logRoot, segment: copy.segment };
  const clearance = clearanceOf(copy);
  const begun = resumeInterruptedRepair(quiet, clearance, place, { quarantine });
  const prepared = runToEnd(prepareRepairSteps(quiet, planNow(copy, scenario)));
  return { begun, entry: applyRepair(quiet, clearance, prepared, { quarantine }) };
}

/** Plans a repair for the current state of the copy. */
export function planNow(copy: MadeCopy, scenario: RepairScenario): CopyRebuild {
  const { directory, logRoot, segment, root } = copy;
  const { bases, end, active = false } = scenario;
  const files = bases.map((base, at): FileRebuild => {
    const to = bases[at + 1] ?? end;
    const name = `${fileStem(BigInt(base))}.log`;
    const bytes = frames(base, to);
    const path = join(directory, name);
    const kept = existsSync(path) && readFileSync(path).equals(bytes);
    const half = Math.floor((base + to) / 2);
    const pieces = [fromDonor(root, base, half), ...oneByOne(half, to)];
    return {
      name,
      baseOffset: BigInt(base),
      bytes: bytes.length,
      records: to - base,
      pieces,
      kept,
      sealed: !active || to !== end,
      badIndex: false,
      format: 'record',
    };
  });
  const exists = existsSync(directory);
  const logs = exists ? readdirSync(directory).filter((name) => name.endsWith('.log')) : [];
  return {
    node: 'malachi@n1',
    segment,
    logRoot,
    directory,
    exists,
    files,
    startOffset: 0n,
    endOffset: BigInt(end),
    byteSize: active ? null : BigInt(frames(0, end).length),
    fence: !active,
    removes: logs.filter((name) => !files.some((file) => file.name === name)),
    seen: [donorOf(root), ...logs.map((name) => join(directory, name))].map(seen),
  };
}

function fromDonor(root: string, from: number, to: number): RepairFilePart {
  const [position, bytes] = [frames(0, from).length, frames(from, to).length];
  const place = { path: donorOf(root), position, bytes };
  return { kind: 'range', ...place, firstOffset: BigInt(from), records: to - from };
}

function oneByOne(from: number, to: number): RepairFilePart[] {
  return Array.from({ length: to - from }, (_, n) => {
    const bytes = frameOf(from + n);
    return { kind: 'bytes', bytes, firstOffset: BigInt(from + n), records: 1 };
  });
}

function seen(path: string): SeenFile {
  const { size, mtimeNs, identity } = nodeDisk.stat(path);
  return { path, storedBytes: size, mtimeNs, identity };
}

/** The copy's log files, by name. */
export function logsOf({ directory }: Pick<MadeCopy, 'directory'>): Map<string, Buffer> {
  const names = existsSync(directory) ? readdirSync(directory) : [];
  const logs = names.filter((name) => name.endsWith('.log')).sort();
  return new Map(logs.map((name) => [basename(name), readFileSync(join(directory, name))]));
}
