/* The columns of the reader matrix. Each condition is the only fault of its cluster, as far as that is possible. */
import { crc32 } from 'node:zlib';
import { PLAN_MARKER } from '../../../src/engine/copies/plan-traces.js';
import {
  RECOVERING_MARKER,
  REPAIRING_MARKER,
  RESTORING_MARKER,
  SETTLING_MARKER,
} from '../../../src/format/layout/names.js';
import type { Explanation } from '../../../src/policy/segment/findings/finding.js';
import {
  COPY_FINDINGS,
  COPY_REMARKS,
  FILE_FINDINGS,
  LOG_FINDINGS,
  SEGMENT_FINDINGS,
} from '../../../src/policy/segment/findings/kinds.js';
import { logName } from '../clusters/log-files.js';
import { FaultyDisk } from '../disk/faulty-disk.js';
import { FRAME_BYTES, frames, nameOf, WRITTEN_AT } from '../gate/metadata.js';
import { copyPath, HOSTS, logPath, QUARANTINE } from '../gate/site.js';
import { ACTIVE, LAST_FILE, SEALED, type MatrixCluster } from './cluster.js';

export interface Condition {
  /** The finding, or the name of the marker, that this is a case of. */
  readonly of: Explanation | string;
  /** A reader, and the words with which it reports this very condition. */
  readonly proof: readonly [reader: string, words: string | RegExp];
  /** The condition is in the active segment. Otherwise it is in the sealed one. */
  readonly isActive?: true;
  readonly cause: (cluster: MatrixCluster) => unknown;
}

const SEALED_LOG = logPath('n1', SEALED);
const SEALED_INDEX = logPath('n1', SEALED, '.idx');
const LAST_LOG = logPath('n1', LAST_FILE);
const INDEX_ENTRY_BYTES = 16;

/** Flips a bit in the value of each given record, counted from the first of the file. */
function withRot(log: Buffer, ...records: number[]): Buffer {
  const bytes = Buffer.from(log);
  for (const record of records) {
    const at = bytes.indexOf('stored', record * FRAME_BYTES);
    bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
  }
  return bytes;
}

/** A record with a valid checksum whose key is longer than its payload. */
function undecodable(offset: number): Buffer {
  const bytes = frames(offset, offset + 1).fill(0x7f, 27, 28);
  bytes.writeUInt32BE(crc32(bytes.subarray(10)), 6);
  return bytes;
}

function onEveryHost(cause: (cluster: MatrixCluster, host: string) => void): Condition['cause'] {
  return (cluster) => HOSTS.forEach((host) => cause(cluster, host));
}

function failReads(cluster: MatrixCluster, times: number): void {
  cluster.newDisk = () =>
    new FaultyDisk().inject(
      { kind: 'fail', code: 'EIO' },
      ({ name, path }) => name === 'read' && path.endsWith(SEALED_LOG),
      times,
    );
}

const IN_FILES = {
  'torn tail': {
    of: FILE_FINDINGS.torn,
    proof: ['inspect', '1 torn'],
    isActive: true,
    cause: (cluster) => cluster.write(LAST_LOG, frames(15, 21).subarray(0, -3)),
  },
  'torn sealed file': {
    of: FILE_FINDINGS.torn,
    proof: ['inspect', '1 torn'],
    cause: (cluster) => cluster.write(SEALED_LOG, frames(0, 10).subarray(0, -3)),
  },
  'rot in a sealed segment': {
    of: COPY_FINDINGS.damaged,
    proof: ['explain', /n1 \S+ corrupt/],
    cause: (cluster) => cluster.write(SEALED_LOG, withRot(frames(0, 10), 4)),
  },
  'rot in an earlier file': {
    of: FILE_FINDINGS.rot,
    proof: ['inspect', '1 rot'],
    isActive: true,
    cause: (cluster) => cluster.write(logPath('n1', ACTIVE), withRot(frames(10, 15), 2)),
  },
  'rot in the last file': {
    of: FILE_FINDINGS.rot,
    proof: ['inspect', '1 rot'],
    isActive: true,
    cause: (cluster) => cluster.write(LAST_LOG, withRot(frames(15, 20), 2)),
  },
  'unreadable frame': {
    of: FILE_FINDINGS.unreadableFrame,
    proof: ['inspect', '1 with unreadable frames'],
    cause: (cluster) => {
      const bytes = Buffer.concat([frames(0, 4), undecodable(4), frames(5, 10)]);
      cluster.writeSealedFile('n1', SEALED, bytes);
    },
  },
  'lost end': {
    of: FILE_FINDINGS.lostEnd,
    proof: ['inspect', '1 with a lost end'],
    cause: (cluster) => cluster.write(SEALED_LOG, frames(0, 6)),
  },
  'emptied file': {
    of: FILE_FINDINGS.lostEnd,
    proof: ['inspect', '1 with a lost end'],
    cause: (cluster) => cluster.write(SEALED_LOG, ''),
  },
  'zeroed end': {
    of: FILE_FINDINGS.lostEnd,
    proof: ['inspect', '1 with a lost end'],
    cause: (cluster) => cluster.write(SEALED_LOG, frames(0, 10).fill(0, 6 * FRAME_BYTES)),
  },
  'bad index': {
    of: FILE_FINDINGS.badIndex,
    proof: ['inspect', '1 with a bad index'],
    cause: (cluster) => cluster.write(SEALED_INDEX, 'bad'),
  },
  'index without its first entry': {
    of: FILE_FINDINGS.staleIndex,
    proof: ['inspect', '1 with a stale index'],
    cause: (cluster) =>
      cluster.write(SEALED_INDEX, cluster.read(SEALED_INDEX).subarray(INDEX_ENTRY_BYTES)),
  },
  'index without its last entries': {
    of: FILE_FINDINGS.staleIndex,
    proof: ['inspect', '1 with a stale index'],
    cause: (cluster) =>
      cluster.write(SEALED_INDEX, cluster.read(SEALED_INDEX).subarray(0, 3 * INDEX_ENTRY_BYTES)),
  },
  'bad manifest': {
    of: FILE_FINDINGS.badManifest,
    proof: ['inspect', '1 with a bad manifest'],
    cause: (cluster) => cluster.write(logPath('n1', SEALED, '.manifest'), 'bad'),
  },
  'out of sequence': {
    of: FILE_FINDINGS.outOfSequence,
    proof: ['inspect', '1 out of sequence'],
    cause: (cluster) => {
      // Nothing may prove a release that classifies such a record as rot.
      cluster.machineVersion = 1;
      cluster.list(SEALED, ACTIVE);
      cluster.remove(logPath('n1', ACTIVE, '.manifest'));
      const bytes = Buffer.concat([frames(0, 4), frames(3, 4), frames(5, 10)]);
      cluster.writePlainCopy('n1', SEALED, bytes);
      cluster.write(logPath('n1', SEALED, '.sealed'), '');
    },
  },
  'changed since the last scrub': {
    of: LOG_FINDINGS.changed,
    proof: ['scrub', '3 changed'],
    cause: async (cluster) => {
      cluster.backdate();
      await cluster.malachi(`scrub ${cluster.presentNodes} --state scrub.state`);
      for (const host of HOSTS) cluster.writeSealedFile(host, SEALED, frames(0, 10, 'excess'));
    },
  },
  gap: {
    of: LOG_FINDINGS.gaps,
    proof: ['inspect', 'Offset 14 is missing between'],
    isActive: true,
    cause: (cluster) => cluster.writeSealedFile('n1', ACTIVE, frames(10, 14)),
  },
  'one failed read': {
    of: LOG_FINDINGS.unstable,
    proof: ['scrub', '1 unstable'],
    cause: (cluster) => failReads(cluster, 1),
  },
  'unreadable file': {
    of: LOG_FINDINGS.unreadable,
    proof: ['scrub', '1 unreadable'],
    cause: (cluster) => failReads(cluster, Infinity),
  },
} satisfies Record<string, Condition>;

const IN_COPIES = {
  diverged: {
    of: COPY_FINDINGS.diverged,
    proof: ['explain', /n1 \S+ diverged/],
    cause: (cluster) => cluster.writeSealedFile('n1', SEALED, frames(0, 10, 'excess')),
  },
  'wrong sealed size': {
    of: COPY_FINDINGS.mismatch,
    proof: ['compare', /n1 \S+ mismatch/],
    cause: (cluster) => cluster.list({ ...SEALED, byteSize: 10 * FRAME_BYTES - 1 }, ACTIVE),
  },
  'missing sealed copy': {
    of: COPY_FINDINGS.missing,
    proof: ['explain', /n2 \S+ missing/],
    cause: (cluster) => cluster.remove(copyPath('n2', SEALED)),
  },
  'missing active copy': {
    of: COPY_FINDINGS.missing,
    proof: ['explain', /n2 \S+ missing/],
    isActive: true,
    cause: (cluster) => cluster.remove(copyPath('n2', ACTIVE)),
  },
  short: {
    of: COPY_FINDINGS.short,
    proof: ['explain', /n1 \S+ short/],
    cause: (cluster) => cluster.writePlainCopy('n1', SEALED, frames(0, 8)),
  },
  'orphaned fence': {
    of: COPY_FINDINGS.orphaned_fence,
    proof: ['explain', /n1 \S+ orphaned fence/],
    isActive: true,
    cause: (cluster) => fenceActiveCopy(cluster, 'n1'),
  },
  'volume not given': {
    of: COPY_FINDINGS.unknown,
    proof: ['explain', /n3 \S+ unknown/],
    cause: (cluster) => cluster.remove('v/n3'),
  },
  behind: {
    of: COPY_FINDINGS.behind,
    proof: ['explain', /n2 \S+ behind/],
    isActive: true,
    cause: (cluster) => cluster.write(logPath('n2', LAST_FILE), frames(15, 18)),
  },
  'stray with an overrun': {
    of: COPY_FINDINGS.stray,
    proof: ['explain', /n1 \S+ stray/],
    cause: (cluster) => {
      cluster.writePlainCopy('n1', SEALED, frames(0, 12));
      cluster.list({ ...SEALED, replicas: ['n2', 'n3'] }, ACTIVE);
    },
  },
  overrun: {
    of: COPY_FINDINGS.good_after_settle,
    proof: ['explain', /n1 \S+ overrun/],
    cause: (cluster) => writeOverrun(cluster),
  },
  'blank space after the seal': {
    of: COPY_REMARKS.surplus,
    proof: ['plan-overrun', '1 overrun'],
    cause: (cluster) =>
      cluster.writePlainCopy('n1', SEALED, Buffer.concat([frames(0, 10), Buffer.alloc(100)])),
  },
} satisfies Record<string, Condition>;

function writeOverrun(cluster: MatrixCluster, host = 'n1'): void {
  cluster.writePlainCopy(host, SEALED, Buffer.concat([frames(0, 10), frames(10, 12, 'excess')]));
}

function fenceActiveCopy(cluster: MatrixCluster, host: string): void {
  cluster.writeSealedFile(host, LAST_FILE, frames(15, 20));
  cluster.write(`${copyPath(host, ACTIVE)}/SEALED`, '');
}

const LEFTOVER_FAILOVER = 'whole-0.30/leftover-failover';

const IN_SEGMENTS = {
  'reused name': {
    of: SEGMENT_FINDINGS.reusedName,
    proof: ['diagnose, from inventories', 'may belong to an earlier segment'],
    cause: (cluster) => {
      cluster.list({ ...SEALED, openedAt: WRITTEN_AT }, ACTIVE);
      const yearBefore = WRITTEN_AT - 365 * 86_400_000;
      cluster.writePlainCopy('n1', SEALED, frames(0, 12, 'excess', yearBefore));
      for (const host of ['n2', 'n3']) cluster.writePlainCopy(host, SEALED, frames(0, 0));
    },
  },
  'records at risk': {
    of: SEGMENT_FINDINGS.atRisk,
    proof: ['diagnose', 'At risk until the copies are in sync'],
    isActive: true,
    cause: (cluster) => cluster.write(LAST_LOG, frames(15, 18)),
  },
  'loss at the start': {
    of: SEGMENT_FINDINGS.lossAtStart,
    proof: ['diagnose', 'would permanently discard'],
    isActive: true,
    cause: (cluster) => {
      cluster.list(SEALED, { ...ACTIVE, replicas: ['n1'] });
      cluster.write('v/n1/log/malachi.format', 'format=1\nwritten_by=0.30.0\nrequires=0.12.0\n');
      cluster.write(LAST_LOG, withRot(frames(15, 20), 2));
      for (const host of ['n2', 'n3']) cluster.remove(copyPath(host, ACTIVE));
    },
  },
  'fenced followers': {
    of: SEGMENT_FINDINGS.fencedFollowers,
    proof: ['diagnose', 'can take no write: a failover'],
    isActive: true,
    cause: (cluster) => {
      for (const host of ['n2', 'n3']) fenceActiveCopy(cluster, host);
    },
  },
  'empty sealed file': {
    of: SEGMENT_FINDINGS.emptySealedFiles,
    proof: ['diagnose', 'the copy ends in an empty sealed file'],
    isActive: true,
    cause: (cluster) => {
      cluster.writeSealedFile('n1', LAST_FILE, frames(15, 20));
      for (const suffix of ['.log', '.idx', '.sealed'])
        cluster.write(`${copyPath('n1', ACTIVE)}/${logName(20, suffix)}`, '');
    },
  },
  'unwritten offsets': {
    of: SEGMENT_FINDINGS.unwritten,
    proof: ['diagnose', 'No record was ever written at offsets 10 to 23'],
    cause: (cluster) => cluster.replaceWith(LEFTOVER_FAILOVER, 'logs-r1-s0'),
  },
  'expired tail': {
    of: SEGMENT_FINDINGS.expired,
    proof: ['diagnose', 'may belong to an expired segment'],
    cause: async (cluster) => {
      await cluster.replaceWith(LEFTOVER_FAILOVER, 'logs-r1-s0');

      // Healing appends the end of the expired copy on n3 to the 10 live records of n2.
      const fileOn = (host: string, offset = 0) => `v/${host}/log/logs-r1-s0/${logName(offset)}`;
      const liveBytes = cluster.read(fileOn('n2')).length;
      cluster.write(fileOn('n2', 10), cluster.read(fileOn('n3')).subarray(liveBytes));
    },
  },
  'unowned records': {
    of: SEGMENT_FINDINGS.unowned,
    proof: ['diagnose, from inventories', 'The metadata assigns offsets 8 to 9'],
    cause: (cluster) => cluster.list({ ...SEALED, length: 8 }, ACTIVE),
  },
  'end lost on every replica': {
    of: SEGMENT_FINDINGS.lost,
    proof: ['diagnose', 'offsets 8 to 9 are not intact on any replica'],
    cause: onEveryHost((cluster, host) => cluster.writePlainCopy(host, SEALED, frames(0, 8))),
  },
  'unsure records': {
    of: SEGMENT_FINDINGS.unsure,
    proof: ['diagnose, from inventories', 'offset 5 may be lost'],
    cause: onEveryHost((cluster, host) =>
      cluster.writePlainCopy(host, SEALED, withRot(frames(0, 10), 4, 6)),
    ),
  },
  'corrupt end on every replica': {
    of: SEGMENT_FINDINGS.truncatedCorruption,
    proof: ['diagnose', 'bytes of corrupt data'],
    isActive: true,
    cause: onEveryHost((cluster, host) =>
      cluster.write(logPath(host, LAST_FILE), withRot(frames(15, 20), 4)),
    ),
  },
  'unproven records': {
    of: SEGMENT_FINDINGS.unproven,
    proof: ['diagnose', '5 unproven records'],
    cause: onEveryHost((cluster, host) =>
      cluster.writePlainCopy(host, SEALED, withRot(frames(0, 10), 4)),
    ),
  },
  'records that contradict their manifest': {
    of: SEGMENT_FINDINGS.manifest,
    proof: ['diagnose', 'do not match the hash in their manifest'],
    cause: onEveryHost((cluster, host) =>
      cluster.write(logPath(host, SEALED), frames(0, 10, 'excess')),
    ),
  },
  'conflict in an active segment': {
    of: SEGMENT_FINDINGS.conflict,
    proof: ['diagnose', 'resolve conflict'],
    isActive: true,
    cause: (cluster) => cluster.write(LAST_LOG, frames(15, 20, 'excess')),
  },
  'overrun on every replica': {
    of: SEGMENT_FINDINGS.notKnown,
    proof: ['diagnose, from inventories', 'Not known from inventories'],
    cause: onEveryHost(writeOverrun),
  },
} satisfies Record<string, Condition>;

/** Each command has made all its changes, so only its marker shows the interruption. */
const MARKERS = {
  'interrupted settle': {
    of: SETTLING_MARKER,
    proof: ['inspect', 'a settle was interrupted'],
    cause: (cluster) => {
      writeOverrun(cluster);
      return cluster.leaveMarker(SETTLING_MARKER, 'settle v');
    },
  },
  'interrupted restore': {
    of: RESTORING_MARKER,
    proof: ['inspect', 'a restore was interrupted'],
    cause: async (cluster) => {
      cluster.writePlainCopy('n1', SEALED, frames(0, 8));
      await cluster.malachi('repair v --apply');
      await cluster.leaveMarker(RESTORING_MARKER, `restore ${QUARANTINE}`);

      // The restored copy is short again. After a start, the server would backfill it.
      cluster.write(SEALED_LOG, frames(0, 10));
    },
  },
  'interrupted recover': {
    of: RECOVERING_MARKER,
    proof: ['inspect', 'a recover was interrupted'],
    isActive: true,
    cause: (cluster) => {
      cluster.write(LAST_LOG, frames(15, 21).subarray(0, -3));
      return cluster.leaveMarker(RECOVERING_MARKER, 'recover v');
    },
  },
  'interrupted repair': {
    of: REPAIRING_MARKER,
    proof: ['inspect', 'a repair was interrupted'],
    cause: (cluster) => {
      cluster.write(SEALED_LOG, withRot(frames(0, 10), 4));
      return cluster.leaveMarker(REPAIRING_MARKER, 'repair v');
    },
  },
  'interrupted plan': {
    of: PLAN_MARKER,
    proof: ['inspect', 'a plan was interrupted'],
    cause: async (cluster) => {
      cluster.remove('v/n3/ra');
      await cluster.malachi('diagnose v --plan-out plan.json --rebuild-raft');
      await cluster.leaveMarker(PLAN_MARKER, 'apply plan.json v --yes');
    },
  },
} satisfies Record<string, Condition>;

export const UNREAD_FOLDER = 'an unread folder';

const FOLDERS = {
  'folder in every active copy': {
    of: UNREAD_FOLDER,
    proof: ['dump', 'has log files that were not read'],
    isActive: true,
    cause: onEveryHost((cluster, host) =>
      cluster.move(logPath(host, LAST_FILE), `${copyPath(host, ACTIVE)}/moved/${logName(15)}`),
    ),
  },
  'folder in a sealed copy': {
    of: UNREAD_FOLDER,
    proof: ['dump', 'has log files that were not read'],
    cause: (cluster) => {
      cluster.writeSealedFile('n1', SEALED, frames(0, 6));
      cluster.write(`${copyPath('n1', SEALED)}/moved/${logName(6)}`, frames(6, 10));
    },
  },
  'stray file': {
    of: UNREAD_FOLDER,
    proof: ['inspect', 'no node reads this file'],
    isActive: true,
    cause: (cluster) => cluster.write(`${LAST_LOG}.1`, frames(15, 22)),
  },
  'backup in a copy': {
    of: UNREAD_FOLDER,
    proof: ['dump', 'has log files that were not read'],
    isActive: true,
    cause: (cluster) =>
      cluster.write(`${copyPath('n1', ACTIVE)}/saved/${logName(15)}`, frames(15, 20)),
  },
} satisfies Record<string, Condition>;

export const CONDITIONS = { ...IN_FILES, ...IN_COPIES, ...IN_SEGMENTS, ...MARKERS, ...FOLDERS };

export type Column = keyof typeof CONDITIONS;

/** Correct input. No reader may raise an alarm. */
export const CONTROLS = {
  healthy: { of: COPY_FINDINGS.good, proof: ['explain', /n1 \S+ good/], cause: () => undefined },
  placeholder: {
    of: COPY_REMARKS.filled,
    proof: ['diagnose', 'replaced with 1 placeholder'],
    cause: async (cluster) => {
      const corrupt = frames(0, 10).fill('X', 5 * FRAME_BYTES - 8, 5 * FRAME_BYTES - 4);
      for (const host of HOSTS) cluster.write(logPath(host, SEALED), corrupt);
      await cluster.malachi(`repair v --segment ${nameOf(SEALED)} --fill-lost --apply`);
    },
  },
} satisfies Record<string, Condition>;
