import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import type { OverrunInputs } from '../../../src/engine/overruns/overrun-inputs.js';
import { suppliedState, type ClusterState } from '../../../src/engine/cluster/cluster-state.js';
import { inProcessRunner } from '../../../src/engine/runtime/jobs.js';
import {
  BATCH_CHECKSUM_AT,
  BATCH_FRONT_BYTES,
  BATCH_HEADER_BYTES,
} from '../../../src/format/batch/batch-head.js';
import { packBatches } from '../../../src/format/batch/pack.js';
import { MetadataReview } from '../../../src/operations/diagnose/metadata-review.js';
import { survey, type DiagnoseRequest } from '../../../src/operations/diagnose/survey.js';
import { withoutProcesses } from '../disk/quiet-disk.js';
import { tempDirectory } from '../disk/temp.js';
import { manifestOf } from '../records/sidecar-consistency.js';
import { frames } from './copies.js';
import { writeRecordInventory } from './inventories.js';
import { logName } from './log-files.js';
import { jsonText, NODES, sealedJson, snapshotOf, topicJson } from './snapshots.js';

type Json = Record<string, unknown>;

/** The contents of a copy's files, by name. */
export type Files = Readonly<Record<string, Uint8Array | string>>;

export const [N1, N2, N3] = ['malachi@n1', 'malachi@n2', 'malachi@n3'];
export const [S0, S1, S2] = ['events-r0-s0', 'events-r0-s1', 'events-r0-s2'];

export const FENCE: Files = { SEALED: '' };
export const PADDING = Buffer.alloc(200);

export function log(base: number, ...parts: Uint8Array[]): Files {
  return { [logName(base)]: Buffer.concat(parts) };
}

export function sealedLog(base: number, ...parts: Uint8Array[]): Files {
  return { ...log(base, ...parts), [logName(base, '.sealed')]: '' };
}

/** One uncompressed batch with the offsets in [from, to). */
export function batch(from: number, to: number): Buffer {
  return Buffer.concat([...packBatches([frames(from, to)], { codec: 'none', batchRecords: 99 })]);
}

/** Inverts one byte. The default position is in the first record's timestamp. */
export function corrupt(bytes: Uint8Array, position = 20): Buffer {
  const result = Buffer.from(bytes);
  result.writeUInt8(result.readUInt8(position) ^ 0xff, position);
  return result;
}

/** A record with a valid checksum whose key length exceeds its payload. */
export function malformedRecord(offset: number): Buffer {
  const bytes = corrupt(frames(offset, offset + 1), 27);
  bytes.writeUInt32BE(crc32(bytes.subarray(10)), 6);
  return bytes;
}

/** A batch with a valid checksum whose entries cannot be decoded. */
export function undecodableBatch(from: number, to: number): Buffer {
  const bytes = batch(from, to).fill(0xff, BATCH_FRONT_BYTES);
  bytes.writeUInt32BE(crc32(bytes.subarray(BATCH_HEADER_BYTES)), BATCH_CHECKSUM_AT);
  return bytes;
}

/** The manifest of a first log file that has the offsets in [0, end). */
export function manifest(end: number, storedBytes = frames(0, end).length): Files {
  const records = Array.from({ length: end }, (_, at) => frames(at, at + 1));
  return { [logName(0, '.manifest')]: manifestOf(records, storedBytes) };
}

export function writeCopy(files: Files, directory = join(tempDirectory(), S0)): string {
  mkdirSync(directory, { recursive: true });
  for (const [name, bytes] of Object.entries(files)) writeFileSync(join(directory, name), bytes);
  return directory;
}

/** The metadata of a segment that is sealed with `frames(from, to)`. */
export function sealedAs(seq: number, from: number, to: number, changes: Json = {}): Json {
  const seal = { start_offset: from, length: to - from, byte_size: frames(from, to).length };
  return sealedJson(seq, { ...seal, ...changes });
}

export type SmallCluster = ReturnType<typeof smallCluster>;

/**
 * Writes three log directories and a snapshot of the topic `events`.
 *
 * @param copies by segment, the files on n1, n2 and n3; `null` for a node without a copy.
 */
export function smallCluster(segments: Json[], copies: Record<string, readonly (Files | null)[]>) {
  const root = tempDirectory();
  const nodes = NODES.map((node, at) => ({ node, root: join(root, `n${at + 1}`) }));
  for (const [at, node] of nodes.entries()) {
    mkdirSync(node.root);
    for (const [segment, { [at]: files }] of Object.entries(copies))
      if (files) writeCopy(files, join(node.root, segment));
  }
  const topic = topicJson('events', segments);
  const metadata = join(root, 'metadata.json');
  writeFileSync(metadata, jsonText(topic));
  const inputs: OverrunInputs = {
    metadata: [metadata],
    nodes,
    inventories: [],
    batchSize: 64,
    after: null,
    replicationFactor: null,
    partial: false,
    failed: [],
  };
  return { root, inputs, state: suppliedState(snapshotOf(topic), null) };
}

/** Adds the Raft state of a majority that lists these segments. */
export function withRaftState(state: ClusterState, segments: Json[]): ClusterState {
  return {
    ...state,
    own: { kind: 'majority', snapshot: snapshotOf(topicJson('events', segments)) },
  };
}

/** The options that replace the cluster's log directories with an inventory. */
export async function byInventory({ root, inputs }: SmallCluster, disk = nodeDisk) {
  const roots = inputs.nodes.map((entry) => [entry.node, entry.root] as const);
  return {
    nodes: [],
    inventories: [await writeRecordInventory(join(root, 'all.json'), roots, undefined, disk)],
  };
}

/** Surveys the cluster as `diagnose` does, and returns the findings about its metadata. */
export async function reviewMetadata(
  { inputs, state }: SmallCluster,
  options: Partial<DiagnoseRequest> = {},
) {
  const disk = withoutProcesses(nodeDisk);
  const review = new MetadataReview();
  const request = { metadata: [], nodes: inputs.nodes, ignoreFormat: false, ...options };
  const result = await survey(disk, review.observe(request, state), {
    snapshot: state.snapshot,
    activities: new Map(),
    returning: [],
    kept: new Map(),
    runner: inProcessRunner(disk),
    progress: undefined,
  });
  return review.findings(disk, state, result);
}
