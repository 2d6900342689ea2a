import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { RaftMetadata } from '../../../src/engine/raft/read-raft.js';
import { tempDirectory } from '../disk/temp.js';
import { atom, command, detsFile, tuple, walFile, type Entry, type Value } from './encoder.js';

export const VOLUMES = ['n1', 'n2', 'n3'];
export const nodeName = (volume: string): string => `${volume}@127.0.0.1`;

export const goldenCase = (name: string): string =>
  fileURLToPath(new URL(`../../../fixtures/golden-control/${name}`, import.meta.url));

export function raDirs(root: string, volumes = VOLUMES): string[] {
  return volumes.map((volume) => join(root, volume, 'ra'));
}

/** The first path below a directory that has this suffix. */
export function findFile(directory: string, suffix: string): string {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort();
  const name = names.find((one) => one.endsWith(suffix));
  if (name === undefined) throw new Error(`no ${suffix} in ${directory}`);
  return join(directory, name);
}

/** Inverts one byte. A negative position counts from the end. */
export function flip(path: string, position: number): void {
  const bytes = readFileSync(path);
  const at = position < 0 ? bytes.length + position : position;
  writeFileSync(path, bytes.fill(bytes.readUInt8(at) ^ 255, at, at + 1));
}

/** The WAL of the member that `writeMember` creates. Like every log, it starts with entry 0. */
export const memberWal = (entries: readonly Entry[]): Buffer =>
  walFile('UID', [[0, 0, atom('undefined')], ...entries]);

/** Writes a node directory with one member, by default of a three-node group, and returns its path. */
export function writeMember(
  volume: string,
  entries: readonly Entry[],
  {
    applied = entries.length,
    term = 1,
    group = 'log',
    hasFlagsGroup = false,
    voters = VOLUMES,
  } = {},
): string {
  const directory = join(tempDirectory(), nodeName(volume));
  const id = (name: string): string => `{${group},'${nodeName(name)}'}`;
  mkdirSync(join(directory, 'UID'), { recursive: true });
  writeFileSync(
    join(directory, 'UID/config'),
    `#{id => ${id(volume)}, initial_members => [${voters.map(id).join()}],
       machine => {module,'Elixir.Malachi.Cluster.MetadataMachine',#{}},
       cluster_name => ${group}, uid => <<"UID">>, log_init_args => #{uid => <<"UID">>}}.`,
  );
  const others = hasFlagsGroup ? [tuple(atom('Elixir.Malachi.LogClusterFlags'), 'FLAGS')] : [];
  writeFileSync(join(directory, 'names.dets'), detsFile(tuple(atom(group), 'UID'), ...others));
  writeFileSync(
    join(directory, 'meta.dets'),
    detsFile(tuple('UID', term, atom('undefined'), applied)),
  );
  writeFileSync(join(directory, '0000000000000001.wal'), memberWal(entries));
  return directory;
}

export const range = (seq = 0): Buffer => tuple('orders', seq);
export const segment = (seq: number): Buffer => tuple(range(), seq);
export const replicas = (volumes = VOLUMES): Buffer[] =>
  volumes.map((volume) => tuple(atom('Elixir.Malachi.LogReplication'), atom(nodeName(volume))));

export const CREATE = command('create_topic', 'orders', 8);
export const HOLD = command('set_topic_hold', 'orders', { reason: 'audit', actor: 'legal' });
export const RELEASE = command('set_topic_hold', 'orders', atom('nil'));
export const register = (seq: number, start: Value, ...format: Value[]): Buffer =>
  command('register_segment', range(), segment(seq), replicas(), start, ...format);
export const seal = (seq: number, length: number, bytes = 100): Buffer =>
  command('seal_segment', segment(seq), length, bytes, 1_900_000_000_000);

export function segmentsOf({ topics }: RaftMetadata) {
  return topics.flatMap(({ ranges }) => ranges.flatMap(({ segments }) => segments));
}

export const kindsOf = ({ uncertainties }: RaftMetadata): string[] =>
  uncertainties.map(({ kind }) => kind);
