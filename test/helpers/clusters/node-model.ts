import { cpSync, existsSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { join, basename } from 'node:path';
import { parseLogName } from '../../../src/format/layout/names.js';
import type { Random } from '../records/random.js';
import type { FaultyCluster, FaultySegment } from './faulty-cluster.js';
import { runNode, readableRecords } from './node-run.js';

/*
 * A model of Malachi replication. The first replica is the primary, regardless of start order or
 * log length. A longer follower acknowledges new records without storing them. A segment is sealed
 * at the primary's end or, after failover, at the longest follower's end. Self-healing truncates
 * longer copies to the sealed length and backfills shorter ones.
 */

/** A copy after startup recovery. */
export interface ModelCopy {
  readonly node: string;
  /** The readable records, up to the first corruption or gap. */
  readonly records: readonly Buffer[];
  readonly takesWrites: boolean;
}

/** The final state of a segment. */
export interface ModelEnd {
  /** The records that each replica serves. */
  readonly reads: readonly (readonly Buffer[])[];
  readonly acknowledged: readonly Buffer[];
}

/**
 * Starts the nodes of an active segment, writes to it, and seals it.
 *
 * @param copies the replicas, primary first.
 * @param late a node that starts only after the others have declared it dead.
 */
export function runActive(
  copies: readonly ModelCopy[],
  writes: readonly Buffer[],
  late: string | null,
): ModelEnd {
  const logs = copies.map(({ records }) => [...records]);
  const [lead = [], ...followers] = logs;
  const failsOver = copies[0]?.node === late && followers.length > copies.length / 2;
  const acknowledged = failsOver || copies[0]?.takesWrites !== true ? [] : writes;
  for (const record of acknowledged) {
    lead.push(record);
    for (const log of followers) log.push(...lead.slice(log.length));
  }
  const sealed = failsOver ? followers.reduce((a, b) => (b.length > a.length ? b : a)) : lead;
  return {
    acknowledged,
    reads: logs.map((log) => [...log, ...sealed.slice(log.length)].slice(0, sealed.length)),
  };
}

/**
 * Simulates starting the nodes in random order. On disk, they truncate torn tails, delete unlisted
 * copies and fetch missing sealed copies. Writes and seals are simulated in memory.
 */
export function runNodes(
  random: Random,
  { roots, segments }: FaultyCluster,
): Map<FaultySegment, ModelEnd> {
  const nodes = [...roots.keys()];
  const late = nodes[random(nodes.length + 1)] ?? null;
  return new Map(
    segments.map((segment) => {
      const { name, state, start, truth, replicaSet } = segment;
      const placeOf = (node: string): string => join(roots.get(node) ?? '', name);
      for (const node of nodes) {
        if (!replicaSet.includes(node)) rmSync(placeOf(node), { recursive: true, force: true });
      }
      const open = (): ModelCopy[] =>
        replicaSet.map((node) => openCopy(node, placeOf(node), start));
      const writes = Array.from({ length: 1 + random(3) }, (_, n) => Buffer.from(`new ${n}`));
      if (state === 'active') return [segment, runActive(open(), writes, late)];
      const source = open().find(({ records }) => records.length >= truth.length);
      for (const place of replicaSet.map(placeOf)) {
        if (source && logsIn(place).length === 0)
          cpSync(placeOf(source.node), place, { recursive: true });
      }
      return [
        segment,
        { acknowledged: [], reads: open().map(({ records }) => records.slice(0, truth.length)) },
      ];
    }),
  );
}

function logsIn(directory: string): string[] {
  return existsSync(directory)
    ? readdirSync(directory)
        .filter((name) => name.endsWith('.log'))
        .sort()
    : [];
}

function openCopy(node: string, directory: string, start: bigint): ModelCopy {
  if (logsIn(directory).length > 0) runNode(directory, { appends: false });
  const records: Buffer[] = [];
  for (const name of logsIn(directory)) {
    if (parseLogName(name) !== start + BigInt(records.length))
      return { node, records, takesWrites: false };
    // A node ignores the index of a file that is not sealed.
    const stem = join(directory, basename(name, '.log'));
    if (!existsSync(`${stem}.sealed`)) rmSync(`${stem}.idx`, { force: true });
    const frames = readableRecords(directory, [name]);
    records.push(...frames);
    const tail = readFileSync(join(directory, name)).subarray(Buffer.concat(frames).length);
    if (tail.some((byte) => byte !== 0)) return { node, records, takesWrites: false };
  }
  return { node, records, takesWrites: !existsSync(join(directory, 'SEALED')) };
}
