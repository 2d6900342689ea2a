/*
 * Two properties of real volumes, whatever the rules that find them. Saved files, segments and backups change no
 * finding and no write. Moving a node's data away never allows a start.
 */
import { cpSync, existsSync } from 'node:fs';
import { basename, dirname, relative } from 'node:path';
import { expect, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import { unpackOutage } from '../../helpers/advice/real-outages.js';
import { readTree } from '../../helpers/disk/tree.js';
import { Site } from '../../helpers/gate/site.js';
import { randomFrom } from '../../helpers/records/random.js';
import { distinctSeeds } from '../../helpers/seeds.js';
import { pathsBelow } from '../../helpers/raft/real-volumes.js';
import { withPairs, type Pair } from '../../helpers/disk/directory-pairs.js';

const MARKER = 'format=1\nwritten_by=0.28.4\nrequires=0.12.0\n';
const VOLUME_NAMES = ['n#', 'data-malachi-#', 'pvc-0#', 'cold#', 'snap-0#', 'restored#', 'log#'];
const BACKUP_NAMES = ['#.bak', '#.old', '#-20261230', '#2', 'keep', 'tmp', 'incident-4711'];

/** The seed's bits choose Raft state, format markers and the kind of target, so every combination occurs. */
function arrange(seed: number, outage: string, pair: Pair) {
  const random = randomFrom(seed);
  const pick = <T>(items: readonly T[]): T => itemAt(items, random(items.length));
  const [hasRaft, hasMarker, isRemote] = [seed & 1, seed & 2, seed & 4].map(Boolean);
  const site = new Site([]);
  unpackOutage(outage, site.cwd, hasRaft === true);
  pair.renameIn(site.at('v'));
  // Without Raft state, the directories name the nodes.
  const pattern = hasRaft ? pick(VOLUME_NAMES) : 'n#';
  const volumes = ['1', '2', '3'].map((n) => `v/${pattern.replace('#', n)}`);
  for (const [at, volume] of volumes.entries()) {
    site.move(`v/n${at + 1}`, volume);
    if (hasMarker) site.write(`${volume}/${pair.log}/malachi.format`, MARKER);
  }
  const paths = pick([['v'], volumes]);
  const hosts = paths.map((path, at) => `n${at + 1}:${site.at(path)}`);
  const targets = (isRemote ? hosts : paths).join(' ');
  const inputs = hasRaft ? targets : `${targets} --metadata current.json`;
  const copy = (from: string, to: string): void => {
    if (existsSync(site.at(from))) cpSync(site.at(from), site.at(to), { recursive: true });
  };
  const backupName = (name: string) => pick(BACKUP_NAMES).replace('#', name);
  const logOf = (volume: string) =>
    pick(
      pathsBelow(site.at(`${volume}/${pair.log}`), /\.log$/).map((path) =>
        relative(site.cwd, path),
      ),
    );
  return {
    site,
    pair,
    pick,
    hasRaft,
    volumes,
    paths,
    targets,
    inputs,
    copy,
    backupName,
    logOf,
  };
}

type Cluster = ReturnType<typeof arrange>;

function addClutter({ site, pair, pick, volumes, copy, backupName, logOf }: Cluster): void {
  const volume = pick(volumes);
  const [place, log] = [pick(['v', volume]), logOf(volume)];
  const segment = dirname(log);
  const saveVolume = (to: string) => {
    for (const part of [pair.log, pair.ra]) copy(`${volume}/${part}`, `${to}/${part}`);
  };
  pick([
    () => copy(log, `${place}/${basename(log)}`),
    () => copy(segment, `${place}/${basename(segment)}`),
    () => copy(segment, `${place}/saved-files`),
    () => site.write(`${place}/malachi.format`, MARKER),
    () => copy(`${volume}/${pair.log}`, `${volume}/${backupName(pair.log)}`),
    () => copy(`${volume}/${pair.ra}`, `${volume}/${backupName(pair.ra)}`),
    () => saveVolume(`${volume}/${backupName('data')}`),
    () => saveVolume(`${volume}${pick(['.bak', '.old', '_backup'])}`),
    () => saveVolume(`v/backups/${basename(volume)}`),
  ])();
}

/** Runs the core commands on a cluster with overruns, rot and a torn write. */
function resultsOf(seed: number, clutter: number, pair: Pair) {
  const cluster = arrange(seed, '108-1', pair);
  const { site, volumes, paths, targets, inputs, logOf } = cluster;
  const rotten = logOf(itemAt(volumes, 1));
  site.write(rotten, site.read(rotten).fill('X', 20, 24));
  const torn = logOf(itemAt(volumes, 2));
  site.write(torn, Buffer.concat([site.read(torn), site.read(torn).subarray(0, 12)]));
  for (let n = 0; n < clutter; n++) addClutter(cluster);
  const isLive = ([path]: [string, string]) =>
    volumes.some((volume) => `v/${path}`.startsWith(`${volume}/${pair.log}/`));
  // A remote command keeps its backups on the volume.
  const isSaved = (entry: [string, string]) => !isLive(entry) && !entry[0].includes('quarantine');
  const tree = () => [...readTree(site.at('v'))];
  const saved = tree().filter(isSaved);
  const results = [
    `inspect ${targets}`,
    `plan-overrun ${inputs}`,
    `diagnose ${inputs}`,
    `recover ${paths.join(' ')} --apply --yes`,
    `settle ${inputs} --apply --yes`,
  ].map((line) => {
    const { status, stdout } = site.run(`${line} --json`);
    return { status, summary: (JSON.parse(stdout) as { summary: unknown }).summary };
  });
  expect(tree().filter(isSaved)).toEqual(saved);
  return { results, logs: tree().filter((entry) => isLive(entry) && entry[0].endsWith('.log')) };
}

test.each(withPairs(distinctSeeds(32, [1, 2, 3, 4, 6, 7, 13, 14, 17, 21, 24])))(
  'saved data changes no finding and no write (seed %i, %s)',
  (seed, _, pair) => {
    const expected = resultsOf(seed, 0, pair);
    expect(expected.results.slice(0, 3).map(({ status }) => status)).toEqual([1, 1, 1]);
    expect(resultsOf(seed, 4, pair)).toEqual(expected);
  },
);

test.each(withPairs(distinctSeeds(64, [2, 3, 4, 6, 8, 15, 17, 29, 33, 57, 61])))(
  'data that was moved away allows no start (seed %i, %s)',
  (seed, _, pair) => {
    const { site, pick, hasRaft, volumes, paths, inputs, backupName } = arrange(
      seed,
      '108-0',
      pair,
    );
    expect(site.run(`diagnose ${inputs}`).status).toBe(0);
    const volume = pick(volumes);
    const part = hasRaft ? pick([pair.log, pair.ra]) : pair.log;
    const pushDown = (directory: string, name: string): string => {
      site.move(directory, 'moving');
      site.move('moving', `${directory}/${name}`);
      return `${directory}/${name}`;
    };
    const rename = (from: string, to: string): string => {
      site.move(from, to);
      return to;
    };
    const moved = pick([
      () => pushDown(volume, backupName('data')),
      () => pushDown(`${volume}/${part}`, part),
      () => rename(`${volume}/${part}`, `${volume}/${backupName(part)}`),
      () => {
        const aside = rename(volume, `${volume}${pick(['.old', '-20261230', '_failed'])}`);
        site.write(`${volume}/lost+found/#1`, '');
        return aside;
      },
    ])();
    const before = readTree(site.at(moved));
    const { status, stdout, stderr } = site.run(`diagnose ${inputs}`);
    expect([1, 2], stdout + stderr).toContain(status);
    if (paths.some((path) => moved.startsWith(`${path}/`)))
      expect((stdout + stderr).replace(/\s/g, '')).toContain(moved);
    site.run(`settle ${inputs} --apply --yes`);
    expect(readTree(site.at(moved))).toEqual(before);
  },
);
