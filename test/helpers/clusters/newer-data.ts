/* Makes data as the next server release might write it: well formed, and one version above the newest known one. */
import { mkdirSync, readFileSync, readdirSync } from 'node:fs';
import { hash } from 'node:crypto';
import { basename, dirname, join, relative } from 'node:path';
import { crc32 } from 'node:zlib';
import { NEWEST_MACHINE_VERSION } from '../../../src/control-plane/raft/command-shapes.js';
import { BATCH_VERSION } from '../../../src/format/batch/batch-head.js';
import { PLAIN, packBatches } from '../../../src/format/batch/pack.js';
import { KNOWN_FORMAT } from '../../../src/format/layout/markers.js';
import { NEWEST_MANIFEST_VERSION } from '../../../src/format/sidecar/file-manifest.js';
import type { UnpackedCluster } from '../advice/unpacked-cluster.js';
import { frames } from '../gate/metadata.js';
import { entriesOfWal } from '../raft/current-cluster.js';
import {
  command,
  noop,
  numbered,
  segmentFile,
  snapshotFile,
  uint,
  walRecords,
} from '../raft/encoder.js';
import { findFile } from '../raft/volumes.js';

export const NEXT_BATCH_VERSION = BATCH_VERSION + 1;
export const NEXT_MANIFEST_VERSION = NEWEST_MANIFEST_VERSION + 1;

/** A manifest with a valid checksum. */
export function manifestOf(version: number, rest: Uint8Array = Buffer.alloc(60)): Buffer {
  const body = Buffer.concat([Buffer.from('MLMF'), uint(version, 1), rest]);
  return Buffer.concat([body, uint(crc32(body), 4)]);
}

/** A batch of a known version with these offsets. */
export function knownBatch(first: number, end: number): Buffer {
  return Buffer.concat([...packBatches([frames(first, end)], PLAIN)]);
}

/** A batch with any body, and a valid checksum. */
export function batchWithBody(offset: number, body: Buffer): Buffer {
  const header = [Buffer.from('MB'), uint(offset, 8), uint(crc32(body), 4), uint(body.length, 4)];
  return Buffer.concat([...header, body]);
}

/** A known batch in which one byte of the body has another value, under a valid checksum. */
export function editedBatch(first: number, end: number, bodyByte: number, value: number): Buffer {
  const body = knownBatch(first, end).subarray(18);
  return batchWithBody(first, body.fill(value, bodyByte, bodyByte + 1));
}

/** The sealed segment of `whole-0.30/three-clean` that gets a newer manifest, and the active one that gets a newer batch. */
export const SEALED_SEGMENT = 'events-r0-s1';
export const ACTIVE_SEGMENT = 'events-r0-s2';
const ACTIVE_START = 46;

export interface NewerData {
  /** What the finding must say. */
  readonly version: string;
  /** Changes the volume of a host, and returns the path that the finding must name. */
  readonly write: (cluster: UnpackedCluster, host: string) => string;
}

function put(cluster: UnpackedCluster, path: string, contents: string | Uint8Array): string {
  mkdirSync(dirname(cluster.at(path)), { recursive: true });
  cluster.write(path, contents);
  return path;
}

function walOf(cluster: UnpackedCluster, host: string): string {
  return relative(cluster.cwd, findFile(cluster.at(`v/${host}/ra`), '.wal'));
}

function metadataMemberOf(cluster: UnpackedCluster, host: string): string {
  const directory = dirname(walOf(cluster, host));
  const uid = readdirSync(cluster.at(directory)).find((name) => name.startsWith('MALACH'));
  return join(directory, String(uid));
}

/** Appends entries to the log of the metadata group. */
function appendEntries(cluster: UnpackedCluster, host: string, bodies: Buffer[]): string {
  const [path, member] = [walOf(cluster, host), metadataMemberOf(cluster, host)];
  const wal = readFileSync(cluster.at(path));
  const stored = [...entriesOfWal(wal)];
  const last = stored.findLast(({ uid }) => uid === basename(member));
  const [index, term] = [16, 8].map((back) =>
    Number(wal.readBigUInt64BE(Number(last?.start) - back)),
  );
  const writer = [...new Set(stored.map(({ uid }) => uid))].indexOf(basename(member));
  const entries = numbered(bodies, Number(index) + 1, term);
  // The first record of `walRecords` declares the writer, which the file has done already.
  const [, ...records] = walRecords(basename(member), writer, [[0, 0, noop(0)], ...entries]);
  put(cluster, path, Buffer.concat([wal, ...records]));
  return member;
}

export const NEWER_DATA = {
  manifest: {
    version: `version ${NEXT_MANIFEST_VERSION}`,
    write: (cluster, host) =>
      put(
        cluster,
        `v/${host}/log/${SEALED_SEGMENT}/${'24'.padStart(20, '0')}.manifest`,
        manifestOf(NEXT_MANIFEST_VERSION),
      ),
  },
  batch: {
    version: `version ${NEXT_BATCH_VERSION}`,
    write: (cluster, host) => {
      const [middle, end] = [ACTIVE_START + 2, ACTIVE_START + 4];
      const batches = [
        knownBatch(ACTIVE_START, middle),
        editedBatch(middle, end, 0, NEXT_BATCH_VERSION),
      ];
      const path = `v/${host}/log/${ACTIVE_SEGMENT}/${String(ACTIVE_START).padStart(20, '0')}.log`;
      put(
        cluster,
        `v/${host}/log/malachi.format`,
        'format=3\nwritten_by=0.30.0\nrequires=0.30.0\n',
      );
      // With a blank tail, the server of 0.30 takes the batch for a torn write.
      return put(cluster, path, Buffer.concat([...batches, Buffer.alloc(4096)]));
    },
  },
  marker: {
    version: `format ${KNOWN_FORMAT + 1}`,
    write: (cluster, host) =>
      put(
        cluster,
        `v/${host}/log/malachi.format`,
        `format=${KNOWN_FORMAT + 1}\nwritten_by=9.0.0\nrequires=9.0.0\n`,
      ),
  },
  wal: {
    version: 'version 2',
    write: (cluster, host) => {
      const path = walOf(cluster, host);
      return put(cluster, path, readFileSync(cluster.at(path)).fill(2, 4, 5));
    },
  },
  'Raft segment': {
    version: 'version 3',
    write: (cluster, host) => {
      const path = join(metadataMemberOf(cluster, host), '0000000000000001.segment');
      return put(cluster, path, segmentFile([]).fill(3, 5, 6));
    },
  },
  'Raft snapshot': {
    version: 'version 2',
    write: (cluster, host) => {
      const name = 'snapshots/0000000000000001_0000000000000002/snapshot.dat';
      const path = join(metadataMemberOf(cluster, host), name);
      return put(cluster, path, snapshotFile({}, {}).fill(2, 4, 5));
    },
  },
  'snapshot store': {
    version: 'shared snapshot store',
    write: (cluster, host) =>
      dirname(put(cluster, join(dirname(walOf(cluster, host)), 'snapshot_store/1'), 'data')),
  },
  table: {
    version: 'version 10',
    write: (cluster, host) => {
      const path = join(dirname(walOf(cluster, host)), 'meta.dets');
      const table = readFileSync(cluster.at(path));
      table.writeUInt32BE(10, 16);
      table.write(hash('md5', table.subarray(12, 168)), 168, 'hex');
      return put(cluster, path, table);
    },
  },
  command: {
    version: `machine version ${NEWEST_MACHINE_VERSION + 1}`,
    write: (cluster, host) =>
      appendEntries(cluster, host, [
        noop(NEWEST_MACHINE_VERSION + 1),
        command('compact_range', 'orders', 7),
      ]),
  },
} satisfies Record<string, NewerData>;

export type NewerKind = keyof typeof NEWER_DATA;
