import type { Disk } from '../disk/disk.js';
import { nodeDisk } from '../disk/node-disk.js';
import type { FrameKernel } from '../format/kernel/frame-kernel.js';
import { createKernel } from '../format/kernel/create-kernel.js';
import { namedRules, type RulesChoice } from '../format/server-rules.js';
import { DEFAULT_INDEX_INTERVAL } from '../format/sidecar/sidecar.js';
import { DEFAULT_FLUSH_BYTES, DEFAULT_FLUSH_COUNT } from './defaults.js';
import { rulesOfCopy } from './node-release.js';

export interface SegmentStoreOptions {
  readonly disk?: Disk;
  /** Size in bytes to preallocate for each file. `seal` and `close` truncate the unused space. Default 0 (disabled). */
  readonly preallocBytes?: number;
  /** Minimum distance in bytes between two index entries, at least 1. Default 4096. */
  readonly indexInterval?: number;
  /** Buffered bytes that trigger a sync, at least 1. Default 10485760. */
  readonly flushBytes?: number;
  /** Buffered records that trigger a sync, at least 1. Default 20000. */
  readonly flushCount?: number;
  /** The server's release, such as `'0.30'`, whose recovery and verification apply. Default: the release that the log directory proves. */
  readonly rules?: string;
  /** A kernel to reuse across scans, which must not overlap. Default: a new kernel per scan. */
  readonly kernel?: FrameKernel;
}

export interface StoreSettings {
  readonly disk: Disk;
  readonly preallocBytes: number;
  readonly indexInterval: number;
  readonly flushBytes: number;
  readonly flushCount: number;
  readonly kernel: () => FrameKernel;
  /** Chooses the rules for the files in a copy's directory. */
  readonly rulesIn: (directory: string) => RulesChoice;
}

/** @throws RangeError if a number is out of its range, or `rules` names no release. */
export function storeSettings(options: SegmentStoreOptions = {}): StoreSettings {
  const { disk = nodeDisk, kernel, preallocBytes = 0 } = options;
  const rules = options.rules === undefined ? null : namedRules(options.rules);
  return {
    disk,
    rulesIn: (directory) => (rules ? () => rules : rulesOfCopy(disk, directory)),
    preallocBytes: atLeast(0, 'preallocBytes', preallocBytes),
    indexInterval: atLeast(1, 'indexInterval', options.indexInterval ?? DEFAULT_INDEX_INTERVAL),
    flushBytes: atLeast(1, 'flushBytes', options.flushBytes ?? DEFAULT_FLUSH_BYTES),
    flushCount: atLeast(1, 'flushCount', options.flushCount ?? DEFAULT_FLUSH_COUNT),
    kernel: kernel ? () => kernel : createKernel,
  };
}

/** @throws RangeError */
export function atLeast(least: number, name: string, value: number): number {
  if (Number.isSafeInteger(value) && value >= least) return value;
  throw new RangeError(`${name} must be a whole number of at least ${least}, found ${value}`);
}
