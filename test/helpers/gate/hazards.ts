/* The columns of the gate table, and the cluster in which they occur. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, linkSync, openSync, symlinkSync } from 'node:fs';
import { copyVolume } from '../disk/volumes.js';
import { corrupt, FRAME_BYTES, frames, nodeOf, WAL, type Segment } from './metadata.js';
import { copyPath, logPath, Site, type Confirmation } from './site.js';
import { manifestOf, NEXT_MANIFEST_VERSION } from '../clusters/newer-data.js';

/** The metadata seals the only segment at 5 records. */
export const SEALED: Segment = { seq: 0, start: 0, length: 5 };
/** The records of n1 beyond that seal. They are an overrun, unless a hazard shows otherwise. */
export const BEYOND_SEAL = frames(5, 8);
export const LOG = logPath('n1', SEALED);

const SUCCESSOR: Segment = { seq: 1, start: 8, length: null };
const LONGER_SEAL = [{ ...SEALED, length: 8 }];

/** What is wrong with the copy on n1. */
const DAMAGES = {
  overrun: (site) => site.write(LOG, frames(0, 8)),
  'corrupt overrun': (site) => site.write(LOG, corrupt(frames(0, 8))),
  'torn tail': (site) => site.write(LOG, frames(0, 6).subarray(0, -3)),
  'bad index': (site) => site.write(logPath('n1', SEALED, '.idx'), 'bad'),
} satisfies Record<string, (site: Site) => void>;

export type Damage = keyof typeof DAMAGES;

export const LAYOUTS = ['default', 'linked log', 'Raft elsewhere', 'no Raft', 'held'] as const;

export type Layout = (typeof LAYOUTS)[number];

/** Three stopped nodes with correct metadata. */
export function damagedSite(layout: Layout, damage: Damage): Site {
  const site = new Site(undefined, layout === 'Raft elsewhere');
  for (const host of site.hosts) site.write(logPath(host, SEALED), frames(0, 5));
  site.writeMetadata([SEALED], layout === 'held');
  if (layout !== 'no Raft') site.writeRaft([SEALED], site.hosts, layout === 'held');
  if (layout === 'linked log') site.linkLog('n1');
  DAMAGES[damage](site);
  return site;
}

type Undo = () => unknown;

export interface Hazard {
  readonly layout: Layout;
  /** Whether only the records beyond the seal are protected, and not the entire log directory. */
  readonly concernsSeal?: true;
  readonly isRunningNode?: true;
  /** The hazard must also be refused with these options. */
  readonly despite?: readonly Confirmation[];
  /** The option that a refusal must offer. */
  readonly override?: Confirmation | '--trust-metadata';
  /** Introduces the hazard on n1, and returns the function that removes it. */
  readonly begin: (site: Site) => Undo;
  /** Returns a byte of the evidence for the hazard. The hazard must also be recognized with a bit flipped there. */
  readonly evidence: (site: Site) => Byte;
}

type Byte = readonly [path: string, position: number];

export function flipBit(site: Site, [path, position]: Byte): Undo {
  const original = site.read(path);
  site.write(
    path,
    original.map((byte, index) => (index === position ? byte ^ 1 : byte)),
  );
  return () => site.write(path, original);
}

const walOf = (site: Site, node = 'n1'): string => `${site.raDir('n1')}/${nodeOf(node)}/${WAL}`;
const inSealCommand = (site: Site, path = walOf(site)): Byte => [
  path,
  site.read(path).indexOf('seal_segment'),
];
const inFirstRecord =
  (host: string, segment = SEALED) =>
  (): Byte => [logPath(host, segment), FRAME_BYTES - 5];

/**
 * Returns another path to the WAL, without the node's name. A concurrent test whose n1 has no Raft directory would
 * otherwise take this node for its own.
 */
function linkWal(site: Site): string {
  linkSync(site.at(walOf(site)), site.at(WAL));
  return WAL;
}

/** An idle node has only its Raft WAL open. */
export function startNode(site: Site): Undo {
  const wal = openSync(site.at(site.hasRaftElsewhere ? linkWal(site) : walOf(site)), 'a');
  const node = spawn('cat', [], { stdio: ['pipe', wal, 'ignore'] });
  closeSync(wal);
  site.write('node.pid', String(node.pid));
  return () => {
    site.remove('node.pid');
    site.remove(WAL);
    node.kill();
    return once(node, 'exit');
  };
}

/** The lock of a run on another host, which cannot be proven dead. */
export function lock(site: Site): Undo {
  const path = 'v/n1/log/malachi-toolkit.lock.9';
  symlinkSync('another run', site.at(path));
  return () => site.remove(path);
}

/** A corrupt manifest proves no version, so the flipped bit of this hazard is elsewhere. */
function addNewerManifest(site: Site): Undo {
  const path = logPath('n1', SEALED, '.manifest');
  site.write(path, manifestOf(NEXT_MANIFEST_VERSION));
  return () => site.remove(path);
}

function otherMarker(name: string, text: string): Hazard {
  const path = `v/n1/log/${name}`;
  const begin = (site: Site): Undo => {
    const original = site.read(path);
    site.write(path, text);
    return () => site.write(path, original);
  };
  return { layout: 'default', begin, evidence: () => [path, 0] };
}

/** The volume that is given as n1 has the Raft directory of n2, and vice versa. */
function swapOwners(site: Site): Undo {
  const swap = (): void => {
    site.move('v/n1/ra', 'swapped');
    site.move('v/n2/ra', 'v/n1/ra');
    site.move('swapped', 'v/n2/ra');
  };
  swap();
  return swap;
}

/**
 * Another disk of n2 is mounted at the path of n1. It has the same files, as a settled replica does, and
 * sees the same quarantine. Only its Raft directory and its inodes differ.
 */
function mountOtherVolume(site: Site): Undo {
  site.move('v/n1', 'unmounted');
  copyVolume(site.at('unmounted'), site.at('v/n1'));
  site.remove('v/n1/ra');
  copyVolume(site.at('v/n2/ra'), site.at('v/n1/ra'));
  return () => {
    site.remove('v/n1');
    site.move('unmounted', 'v/n1');
  };
}

function sealLonger(site: Site): Undo {
  site.writeRaft(LONGER_SEAL);
  return () => site.writeRaft([SEALED]);
}

function mountLongerSeal(site: Site): Undo {
  site.writeRaft(LONGER_SEAL);
  return () => site.hosts.forEach((host) => site.remove(site.raDir(host)));
}

function addSuccessor(site: Site): Undo {
  for (const host of site.hosts) site.write(logPath(host, SUCCESSOR), frames(8, 10));
  return () => site.hosts.forEach((host) => site.remove(copyPath(host, SUCCESSOR)));
}

/** These peers have offset 5 too, so that record may have been acknowledged. */
const extendPeers =
  (...hosts: string[]) =>
  (site: Site): Undo => {
    const write = (end: number) =>
      hosts.forEach((host) => site.write(logPath(host, SEALED), frames(0, end)));
    write(6);
    return () => write(5);
  };

/** Nothing contradicts the seal, because n3 ends there. The flipped bit is in the last record of n2. */
const majorityBeyondSeal = (layout: Layout): Hazard => ({
  ...wrongSeal(layout, extendPeers('n2'), () => [logPath('n2', SEALED), 6 * FRAME_BYTES - 5]),
  despite: ['--yes'],
  override: '--trust-metadata',
});

const running = (layout: Layout): Hazard => ({
  layout,
  isRunningNode: true,
  begin: startNode,
  evidence: (site) => [walOf(site), 0],
});
/** The preload simulates the condition while the file `name` exists. */
function undetectable(name: string): Hazard {
  const begin = (site: Site): Undo => {
    site.write(name, '');
    return () => site.remove(name);
  };
  return { ...running('default'), despite: ['--yes'], override: '--assume-stopped', begin };
}
const wrongSeal = (
  layout: Layout,
  begin: Hazard['begin'],
  evidence: Hazard['evidence'],
): Hazard => ({ layout, concernsSeal: true, begin, evidence });

export const HAZARDS = {
  'running node': { ...running('default'), despite: ['--yes', '--assume-stopped'] },
  'running node, linked log': running('linked log'),
  'running node, Raft elsewhere': running('Raft elsewhere'),
  'hidden processes': undetectable('hidden-processes'),
  'shared file system': undetectable('shared-volume'),
  // A lock is a symbolic link, and this one is already unintelligible.
  lock: { layout: 'default', begin: lock, evidence: inSealCommand },
  'unknown format': otherMarker('malachi.format', 'format=99\n'),
  'newer manifest': { layout: 'default', begin: addNewerManifest, evidence: inSealCommand },
  'another cluster': otherMarker('malachi.cluster', 'cluster=other\n'),
  "another node's volume": {
    layout: 'default',
    begin: swapOwners,
    evidence: (site) => inSealCommand(site, walOf(site, 'n2')),
  },
  "another node's volume is at this path": {
    layout: 'default',
    begin: mountOtherVolume,
    evidence: (site) => inSealCommand(site, walOf(site, 'n2')),
  },
  'longer seal in Raft': wrongSeal('default', sealLonger, inSealCommand),
  'longer seal in Raft elsewhere': wrongSeal('Raft elsewhere', sealLonger, inSealCommand),
  'longer seal in Raft mounted later': wrongSeal('no Raft', mountLongerSeal, inSealCommand),
  'successor starts after the seal': wrongSeal(
    'no Raft',
    addSuccessor,
    inFirstRecord('n1', SUCCESSOR),
  ),
  'every replica exceeds the seal': wrongSeal(
    'default',
    extendPeers('n2', 'n3'),
    inFirstRecord('n2'),
  ),
  'a majority exceeds the seal': majorityBeyondSeal('default'),
  'a majority exceeds the seal of a snapshot': majorityBeyondSeal('no Raft'),
} satisfies Record<string, Hazard>;

/** A legal hold is the layout `held`. It requires a warning, and not a refusal. */
export type Column = keyof typeof HAZARDS | 'legal hold';
