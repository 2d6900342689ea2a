/* The volumes that the advice sweep damages, and the records that their cluster had acknowledged. */
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { FIRST_GROUPS, LATER_GROUPS, METADATA_MACHINE } from '../../../src/format/raft/groups.js';
import { filesIn, metadataMembers, readDisks, type Disks } from '../raft-oracle/files.js';
import type { Rules } from '../raft-oracle/machine.js';
import { Oracle } from '../raft-oracle/oracle.js';
import { Simulation } from '../raft-oracle/simulation.js';
import {
  atom,
  command,
  detsFile,
  noop,
  numbered,
  segmentFile,
  sharedWalFile,
  tuple,
  type Entry,
} from '../raft/encoder.js';
import { fixturePath, unpackVolumes } from '../raft/real-volumes.js';
import type { Random } from '../records/random.js';

export interface ListedSegment {
  readonly name: string;
  readonly start: number;
  /** `null` if the segment is active. */
  readonly length: number | null;
  readonly replicas: readonly string[];
  /** Records below this offset are purged. */
  readonly purgedBelow: number;
}

export interface Volumes {
  /** By node. Each is a directory in `v`, named after its host. */
  readonly paths: ReadonlyMap<string, string>;
  /** The metadata before the damage. */
  readonly segments: readonly ListedSegment[];
  /** By ID, the frame of each acknowledged record. */
  readonly acknowledged: ReadonlyMap<string, Buffer>;
  readonly rules: Rules;
}

export const REAL_CASES = ['golden-raft', 'golden-control'].flatMap((family) =>
  filesIn(fixturePath(family))
    .filter((path) => existsSync(join(path, 'expected.json')))
    .map((path) => `${family}/${basename(path)}`),
);

export const disksOf = (paths: Volumes['paths']): Disks =>
  readDisks(new Map([...paths].map(([node, path]) => [node, join(path, 'log')])));

export function listedSegments({ before }: Oracle): ListedSegment[] {
  return [...before.segments.values()].map(({ name, start, seal, replicas, range }) => {
    return { name, start, length: seal?.length ?? null, replicas, purgedBelow: range.purgedBelow };
  });
}

/** Writes the volumes of a simulated history into `cwd/v`. */
export function generateVolumes(cwd: string, nodeCount: number, random: Random): Volumes {
  const simulation = new Simulation(1 + random(2 ** 30), nodeCount, false);
  simulation.dropUnreplicatedOverruns();
  const { nodes, log } = simulation;
  const paths = new Map(nodes.map((node) => [node, join(cwd, 'v', node.replace(/.*@/, ''))]));
  const isRecent = random(3) === 0;
  const metadata = log.map(({ term, bytes }, at): Entry => [at + 1, term, bytes.subarray(1)]);
  const others = Object.entries({ ...FIRST_GROUPS, ...(isRecent && LATER_GROUPS) }).map(
    ([name, machine], at): Group => {
      const commands = at === 0 ? [command('put_user', 'demo', 'hash', [atom('admin')])] : [];
      return { name, machine, log: numbered([noop(0), ...commands]) };
    },
  );
  // Only a minority may lack committed entries.
  const lagging = nodes.length > 1 && random(4) === 0 ? nodes[random(nodes.length)] : undefined;
  for (const [node, path] of paths) {
    simulation.writeLogDirectory(node, join(path, 'log'));
    if (isRecent) writeFileSync(join(path, 'log/malachi.cluster'), 'cluster=malachi_log\n');
    const own = metadata.slice(0, metadata.length - (node === lagging ? 1 + random(5) : 0));
    const groups = [{ name: 'malachi_log', machine: METADATA_MACHINE, log: own }, ...others];
    writeRaftDirectory(join(path, 'ra', node), nodes, groups, random);
  }
  const oracle = new Oracle(log, disksOf(paths), 'strict');
  const acknowledged = new Map(oracle.acknowledged.map(({ id, bytes }) => [id, bytes]));
  return { paths, segments: listedSegments(oracle), acknowledged, rules: 'strict' };
}

interface Group {
  readonly name: string;
  readonly machine: string;
  readonly log: readonly Entry[];
}

/** After a restart, the older entries are in segment files. `meta.dets` can lag behind the log. */
export function writeRaftDirectory(
  directory: string,
  nodes: readonly string[],
  groups: readonly Group[],
  random: Random,
): void {
  const [node, wasRestarted] = [basename(directory), random(2) === 0];
  const members = groups.map(({ name, machine, log }, at) => {
    const uid = `MALACH${String(nodes.indexOf(node) * 100 + at).padStart(12, '0')}`;
    const id = (host: string): string => `{'${name}','${host}'}`;
    mkdirSync(join(directory, uid), { recursive: true });
    writeFileSync(
      join(directory, uid, 'config'),
      `#{id => ${id(node)}, machine => {module,'${machine}',#{}},
         uid => <<"${uid}">>, cluster_name => '${name}',
         initial_members => [${nodes.map(id).join()}], log_init_args => #{uid => <<"${uid}">>}}.`,
    );
    const wal: Entry[] = [[0, 0, atom('undefined')], ...log];
    if (wasRestarted)
      writeFileSync(
        join(directory, uid, '0000000000000001.segment'),
        segmentFile(wal.splice(0, 1 + random(log.length))),
      );
    const applied = Math.max(0, log.length - (random(3) ? 0 : random(5)));
    const progress = tuple(uid, Number(log.at(-1)?.[1]), atom('undefined'), applied);
    return { uid, wal, progress, registration: tuple(atom(name), uid) };
  });
  const write = (name: string, bytes: Buffer) => writeFileSync(join(directory, name), bytes);
  write('names.dets', detsFile(...members.map(({ registration }) => registration)));
  write('meta.dets', detsFile(...members.map(({ progress }) => progress)));
  write(
    `000000000000000${wasRestarted ? 2 : 1}.wal`,
    sharedWalFile(members.map(({ uid, wal }) => [uid, wal])),
  );
}

interface Expected {
  readonly topics: readonly {
    readonly name: string;
    readonly ranges: readonly {
      readonly seq: number;
      readonly segments: readonly {
        readonly seq: number;
        readonly start_offset: number;
        readonly length: number | null;
        readonly replica_set: readonly string[];
      }[];
    }[];
  }[];
}

/** Copies one of `REAL_CASES` into `cwd/v`. Many of them are damaged already. */
export function copyVolumes(cwd: string, name: string): Volumes {
  const [root, source] = [join(cwd, 'v'), fixturePath(name)];
  const isPacked = name.startsWith('golden-raft/');
  if (isPacked) unpackVolumes(basename(name), cwd);
  else cpSync(source, root, { recursive: true, filter: (path) => !path.endsWith('.json') });
  const nodeAt = (at: number) => (isPacked ? `malachi@n${at + 1}` : `n${at + 1}@127.0.0.1`);
  const paths = new Map(filesIn(root).map((path, at) => [nodeAt(at), path]));
  if (!isPacked) for (const [node, path] of paths) unregisterOmitted(join(path, 'ra', node));
  const { topics } = JSON.parse(readFileSync(join(source, 'expected.json'), 'utf8')) as Expected;
  const segments = topics.flatMap((topic) =>
    topic.ranges.flatMap((range) =>
      range.segments.map(({ seq, start_offset: start, length, replica_set: replicas }) => {
        const segment = `${topic.name}-r${range.seq}-s${seq}`;
        return { name: segment, start, length, replicas, purgedBelow: 0 };
      }),
    ),
  );
  const disks = disksOf(paths);
  const records = segments.flatMap(({ name: segment, start, length }) =>
    [...(disks.get(segment)?.values() ?? [])]
      .flat()
      .filter(({ offset }) => length === null || offset < start + length),
  );
  const acknowledged = new Map(records.map(({ id, bytes }) => [id, bytes]));
  return { paths, segments, acknowledged, rules: 'early' };
}

/** These fixtures omit most groups without topics, which marks them as partial copies of a volume. */
export function unregisterOmitted(directory: string): void {
  const path = join(directory, 'names.dets');
  const registered = readFileSync(path, 'latin1');
  const rows = metadataMembers(directory)
    .filter((home) => registered.includes(basename(home)))
    .map((home) => {
      const group = /cluster_name =>\s*(\w+)/.exec(readFileSync(join(home, 'config'), 'latin1'));
      return tuple(atom(String(group?.[1])), basename(home));
    });
  for (const home of filesIn(directory))
    if (basename(home).startsWith('ELIXIR')) rmSync(home, { recursive: true });
  writeFileSync(path, detsFile(...rows));
}
