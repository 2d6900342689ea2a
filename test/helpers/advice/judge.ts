/* Judges a recovered cluster from its files, with the oracle's readers. */
import { existsSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import {
  filesIn,
  metadataMembers,
  recoverMemberLog,
  type Disks,
  type RaftEntry,
} from '../raft-oracle/files.js';
import { Oracle } from '../raft-oracle/oracle.js';
import { disksOf, listedSegments, type ListedSegment, type Volumes } from './volumes.js';

export interface Verdict {
  /** Evidence that the cluster is not healthy. */
  readonly faults: string[];
  /** The IDs of the acknowledged records that are not served, by what the damage had left of them. */
  readonly lost: Record<Remains, string[]>;
}

/** `gap`: the record was destroyed, and a seal or a later record shows that. */
type Remains = 'intact' | 'gap' | 'no trace';

/** @param damaged the log directories before the recovery. */
export function judgeRecovery(volumes: Volumes, damaged: Disks): Verdict {
  const { rules, segments, acknowledged } = volumes;
  // A node may have been renamed.
  const paths = new Map(
    [...volumes.paths].map(([node, volume]) => {
      const names = filesIn(join(volume, 'ra')).map((path) => basename(path));
      return [names.includes(node) ? node : (names[0] ?? node), volume];
    }),
  );
  const verdict: Verdict = { faults: [], lost: { intact: [], gap: [], 'no trace': [] } };
  const disks = disksOf(paths);
  const logs = [...paths.values()].every(isReplayable) ? electableLogs(paths, verdict) : null;
  const oracles = logs?.map((log) => new Oracle(log, disks, rules));
  const outcomes = oracles?.map((oracle) => [listedSegments(oracle), oracle.acknowledged] as const);
  const stored = [...disks.values()].flatMap((copies) => [...copies.values()].flat());
  for (const [listed, records] of outcomes ?? [[segments, stored] as const]) {
    for (const segment of listed) verdict.faults.push(...faultsOf(segment, disks));
    const served = new Map(records.map(({ id, bytes }) => [id, bytes]));
    for (const [id, bytes] of acknowledged) {
      if (served.get(id)?.equals(bytes)) continue;
      const [name, offset] = id.split('@');
      const [before, after] = [segments, listed].map((all) => all.find((one) => one.name === name));
      const left = (before?.replicas ?? []).flatMap(
        (node) => damaged.get(String(name))?.get(node) ?? [],
      );
      const versions = left.filter((record) => record.id === id);
      const isEvident =
        typeof after?.length === 'number' || left.some((record) => record.offset > Number(offset));
      if (versions.some((record) => record.bytes.equals(bytes))) verdict.lost.intact.push(id);
      else verdict.lost[isEvident && versions.length === 0 ? 'gap' : 'no trace'].push(id);
    }
  }
  return verdict;
}

/** The oracle knows neither shards nor snapshots. Such a log cannot be salvaged, so its metadata stays the same. */
function isReplayable(volume: string): boolean {
  const homes = filesIn(join(volume, 'ra')).flatMap(metadataMembers);
  return homes.every(
    (home) =>
      !readFileSync(join(home, 'config'), 'latin1').includes('vn_') &&
      filesIn(join(home, 'snapshots')).length === 0,
  );
}

/** The metadata logs of the members that can win the first election. */
function electableLogs(paths: Volumes['paths'], { faults }: Verdict): RaftEntry[][] {
  const logs = [...paths].map(([node, volume]) => {
    const names = join(volume, 'ra', node, 'names.dets');
    const registered = existsSync(names) ? readFileSync(names, 'latin1') : '';
    const homes = metadataMembers(join(volume, 'ra', node));
    const home = homes.find((one) => registered.includes(basename(one)));
    const log = home === undefined ? null : recoverMemberLog(home);
    if (!log) faults.push(`${node} has no readable metadata log`);
    return log ?? [];
  });
  const rank = (log: readonly RaftEntry[]): number => (log.at(-1)?.term ?? 0) * 1e6 + log.length;
  const electable = logs.sort((a, b) => rank(a) - rank(b)).slice(Math.floor(logs.length / 2));
  return [...new Map(electable.map((log) => [rank(log), log])).values()];
}

/** Every replica must have the same records, without a gap or an overrun. */
function faultsOf({ name, start, length, replicas, purgedBelow }: ListedSegment, disks: Disks) {
  const copies = replicas.map((node) => disks.get(name)?.get(node) ?? []);
  const count = length ?? Math.max(...copies.map((records) => records.length));
  if (start + count <= purgedBelow) return [];
  return copies.flatMap((records, at) => {
    const isIntact = records.every(
      ({ offset, end, bytes }, n) =>
        offset === start + n &&
        end - bytes.length === (records[n - 1]?.end ?? 0) &&
        copies[0]?.[n]?.bytes.equals(bytes),
    );
    return isIntact && records.length === count ? [] : `${name} is out of sync on ${replicas[at]}`;
  });
}
