/* Follows the advice for each situation of `situationOf` to its end. `Operator` checks every diagnosis on the way. */
import { appendFileSync, cpSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { StorageError } from '../../../src/errors.js';
import { realOutages, unpackOutage } from '../../helpers/advice/real-outages.js';
import { NOBODY } from '../../helpers/cli/other-user.js';
import { FRAME_BYTES, corrupt, frames, type Segment } from '../../helpers/gate/metadata.js';
import { HOSTS, Site, copyPath, logPath } from '../../helpers/gate/site.js';
import { Operator, PLACES, storedIn, type Place } from '../../helpers/operations/operator.js';
import { dropPrivileges } from '../../helpers/operations/running-nodes.js';
import {
  ACTIVE,
  OLDEST,
  PEERS,
  SEALED,
  ServingCluster,
} from '../../helpers/operations/serving-cluster.js';
import { noop } from '../../helpers/raft/encoder.js';
import { findFile } from '../../helpers/raft/volumes.js';
import { select } from '../../helpers/selection.js';

type Change = (cluster: ServingCluster) => void;

interface Case {
  /** Agents supply other evidence, or the commands differ. Only a full run repeats the other cases remotely. */
  readonly isAlsoRemote?: true;
  readonly changes?: readonly Change[];
  /** By default, every node runs and is given as a target. */
  readonly running?: readonly string[];
  readonly given?: readonly string[];
  readonly flags?: string;
  readonly hung?: readonly string[];
  /** Of the first diagnosis. The default status is 1. */
  readonly headline: RegExp;
  readonly status?: number;
  /** Everything that the operator and the nodes then do. */
  readonly events: string;
  /** The active copy of n3 is left to catch up with the next write. */
  readonly staysBehind?: true;
}

const stored =
  (host: string, segment: Segment, ...parts: Buffer[]): Change =>
  (cluster) =>
    cluster.store([host], segment, ...parts);
const removed =
  (path: string): Change =>
  (cluster) =>
    cluster.remove(path);
const overrun = (host: string) => stored(host, SEALED, frames(10, 20), frames(20, 23, 'excess'));
const blankTail = (host: string) => stored(host, SEALED, frames(10, 20), Buffer.alloc(4096));
/** Corrupts the record that follows the first `skipped + 1`. */
const rot = (host: string, segment = SEALED, skipped = 0): Change => {
  const { start } = segment;
  return stored(
    host,
    segment,
    frames(start, start + skipped),
    corrupt(frames(start + skipped, start + 10)),
  );
};
const lag = stored('n3', SEALED, frames(10, 15));
const missedEntry: Change = (cluster) => cluster.commit([noop(12)], PEERS);
const noRaftState: Change = (cluster) => {
  for (const host of HOSTS) cluster.remove(cluster.raDir(host));
  cluster.writeMetadata([OLDEST, SEALED, ACTIVE]);
};

const PLAN = '--plan-out plan.json';
const LOST = { running: PEERS, given: PEERS, flags: '--without malachi@n3' };
const HEALTHY = /^Healthy: /;
const IDLE = /^Nothing to do: .* will catch up with the next\swrites/;
const UNREAD = /^Do not start or stop a node yet: (malachi@)?n2 could not be checked/;
const TRIMS = /^The server normally trims overruns\. If these remain, stop only malachi@n3\./;
const STOP_N3 = /^Stop only malachi@n3\. Keep malachi@n1 and malachi@n2 running\./;
const CHECK_N3 = /^Check malachi@n3 first\. Do not stop another node yet\./;
const STOP_ALL = /^Stop all nodes together/;
const SETTLE_N3 = 'stop n3, settle, start n3';
const REPLACE_N3 = 'stop n3, mv, start n3, refill n3';
const FULL_STOP = 'stop n1 n2 n3, apply, start n1 n2 n3';

const CASES: Record<string, Case> = {
  'stops all nodes for a fault if there is no Raft state': {
    isAlsoRemote: true,
    changes: [noRaftState, rot('n3')],
    flags: '--metadata metadata.json',
    headline: STOP_ALL,
    events: FULL_STOP,
  },
  'asks for an omitted node before it stops a faulty one': {
    isAlsoRemote: true,
    changes: [rot('n3')],
    given: ['n1', 'n3'],
    headline: UNREAD,
    events: REPLACE_N3,
  },
  'asks for an omitted node before it starts a stopped one': {
    isAlsoRemote: true,
    changes: [overrun('n3')],
    running: PEERS,
    given: ['n1', 'n3'],
    headline: UNREAD,
    events: 'settle, start n3',
  },
  'repairs with a plan if no node runs': {
    isAlsoRemote: true,
    changes: [rot('n3')],
    running: [],
    headline: /needs? attention/,
    events: 'apply, start n1 n2 n3',
  },
  'stops a minority for a repair': {
    changes: [rot('n3')],
    running: ['n1'],
    headline: STOP_ALL,
    events: 'stop n1, apply, start n1 n2 n3',
  },
  'stops a faulty minority': {
    changes: [rot('n1')],
    running: ['n1'],
    headline: STOP_ALL,
    events: 'stop n1, apply, start n1 n2 n3',
  },
  'starts the intact peers of a minority': {
    running: ['n1'],
    headline: /^Start malachi@n2 and malachi@n3\./,
    status: 0,
    events: 'start n2 n3',
  },
  'starts an intact node beside a majority': {
    running: PEERS,
    headline: /^malachi@n3 can start\./,
    status: 0,
    events: 'start n3',
  },
  'fails the final check while a node is down': {
    isAlsoRemote: true,
    running: PEERS,
    flags: '--running',
    headline: /^malachi@n3 is down, and can start\./,
    events: 'start n3',
  },
  'settles a node that is down despite --running': {
    changes: [overrun('n3')],
    running: PEERS,
    flags: '--running',
    headline: /^malachi@n3 is down, and cannot start yet\./,
    events: 'settle, start n3',
  },
  'brings a node back before it stops a faulty peer': {
    isAlsoRemote: true,
    changes: [overrun('n3'), rot('n2', OLDEST)],
    running: PEERS,
    headline: /^malachi@n3 cannot start yet\./,
    events: 'settle, start n3, stop n2, mv, start n2, refill n2',
  },
  'brings a hung node back before it stops a faulty peer': {
    isAlsoRemote: true,
    changes: [missedEntry, rot('n2')],
    hung: ['n3'],
    headline: CHECK_N3,
    events: 'stop n3, start n3, stop n2, mv, start n2, refill n2',
  },
  'lets a restarted node catch up before it stops a peer with damaged Raft state': {
    changes: [missedEntry, (cluster) => cluster.write(cluster.raftPath('n2', 'names.dets'), '')],
    flags: PLAN,
    headline: CHECK_N3,
    events: 'catch up n3, stop n2, mv, start n2',
  },
  'brings a hung node back first if a peer has a fault in the same segment': {
    changes: [missedEntry, overrun('n3'), rot('n2')],
    hung: ['n3'],
    headline: CHECK_N3,
    events: 'stop n3, settle, start n3, stop n2, mv, start n2, refill n2',
  },
  'does not wait for a hung node to fetch a copy': {
    changes: [missedEntry, lag],
    hung: ['n3'],
    headline: /^Check malachi@n3\. No copy needs a repair\./,
    events: 'stop n3, start n3, refill n3',
  },
  'leaves a healthy cluster alone': { headline: HEALTHY, status: 0, events: '' },
  'waits for a lagging sealed copy': {
    changes: [lag],
    headline: /^Wait for malachi@n3 to catch up\./,
    events: 'refill n3',
  },
  'leaves blank tails alone': {
    changes: [blankTail('n2'), blankTail('n3')],
    headline: HEALTHY,
    status: 0,
    events: '',
  },
  'needs nothing for the missing active copy of an idle topic': {
    changes: [removed(copyPath('n3', ACTIVE))],
    headline: IDLE,
    events: '',
    staysBehind: true,
  },
  'stops no node for a lost host': {
    ...LOST,
    changes: [removed('v/n3')],
    headline: HEALTHY,
    status: 0,
    events: '',
  },
  'stops both remaining nodes for a fault beside a lost host': {
    ...LOST,
    changes: [removed('v/n3'), rot('n2')],
    headline: STOP_ALL,
    events: 'stop n1 n2, apply, start n1 n2',
  },
  "stops one node for an overrun beside a peer's blank tail": {
    isAlsoRemote: true,
    changes: [overrun('n3'), blankTail('n2')],
    headline: TRIMS,
    events: SETTLE_N3,
  },
  'stops one node for an overrun, given --running': {
    changes: [overrun('n3')],
    flags: '--running',
    headline: TRIMS,
    events: SETTLE_N3,
  },
  'stops one node for rot': { changes: [rot('n3')], headline: STOP_N3, events: REPLACE_N3 },
  'stops a corrupt active primary, and waits for the failover': {
    isAlsoRemote: true,
    changes: [rot('n1', ACTIVE)],
    headline: /^Stop only malachi@n1\./,
    events: 'stop n1, seal, mv, start n1, refill n1',
  },
  'stops a short follower that has diverged': {
    isAlsoRemote: true,
    changes: [stored('n3', ACTIVE, frames(20, 23), frames(23, 25, 'excess'))],
    headline: STOP_N3,
    events: 'stop n3, accept a loss, mv, start n3',
    staysBehind: true,
  },
  'stops one node for a bad index': {
    isAlsoRemote: true,
    changes: [(cluster) => cluster.write(logPath('n3', SEALED, '.idx'), Buffer.alloc(16, 1))],
    headline: STOP_N3,
    events: 'stop n3, reindex, start n3',
  },
  'stops one node for damaged Raft state': {
    isAlsoRemote: true,
    changes: [(cluster) => cluster.write(cluster.raftPath('n3', 'names.dets'), '')],
    headline: STOP_N3,
    events: 'stop n3, mv, start n3',
  },
  'stops all nodes for rot in every copy': {
    isAlsoRemote: true,
    changes: HOSTS.map((host, at) => rot(host, SEALED, 3 * at)),
    headline: STOP_ALL,
    events: FULL_STOP,
  },
  'stops all nodes for a primary that is behind': {
    isAlsoRemote: true,
    changes: [stored('n1', ACTIVE, frames(20, 25))],
    headline: STOP_ALL,
    events: FULL_STOP,
  },
  'forces no failover that would discard the records of a faulty primary': {
    isAlsoRemote: true,
    changes: [rot('n1'), stored('n2', ACTIVE, frames(20, 29)), removed(copyPath('n3', ACTIVE))],
    headline: STOP_ALL,
    events: FULL_STOP,
  },
  'stops all nodes if two are faulty': {
    changes: [rot('n2', OLDEST), rot('n3')],
    headline: STOP_ALL,
    events: FULL_STOP,
  },
  'stops no node for lag, given --plan-out': {
    changes: [lag, blankTail('n2')],
    flags: PLAN,
    headline: /^Wait for malachi@n3 to catch up\./,
    events: 'refill n3',
  },
  'stops one node for rot, given --plan-out': {
    changes: [rot('n3')],
    flags: PLAN,
    headline: STOP_N3,
    events: REPLACE_N3,
  },
  'writes no plan before a full stop': {
    isAlsoRemote: true,
    changes: [rot('n2', OLDEST), rot('n3')],
    flags: PLAN,
    headline: STOP_ALL,
    events: FULL_STOP,
  },
};

/** @param inShell prepares a fault that only separate processes notice. */
async function expectRoute(place: Place, route: Case, inShell?: Change): Promise<void> {
  const { changes = [], running = HOSTS, given = HOSTS, status = 1, staysBehind } = route;
  const cluster = new ServingCluster();
  for (const change of changes) change(cluster);
  const operator = new Operator(cluster, place, running);
  operator.hung = route.hung ?? [];
  operator.usesShell = inShell !== undefined;
  inShell?.(cluster);
  await operator.follow(given, route.flags);

  const [first, last] = [operator.diagnoses[0], operator.diagnoses.at(-1)];
  expect.soft(first?.text.split('\n')[0]).toMatch(route.headline);
  expect.soft(first?.status, 'the first exit code').toBe(status);
  expect(operator.events.join(', ')).toBe(route.events);
  expect(last?.text).toMatch(staysBehind ? IDLE : HEALTHY);
  expect(last?.status, 'the last exit code').toBe(staysBehind ? 1 : 0);
  expect(operator.running).toEqual(readdirSync(cluster.at('v')));
  for (const host of operator.running)
    for (const segment of [OLDEST, SEALED, ACTIVE]) {
      const log = Buffer.from(storedIn(cluster.at(copyPath(host, segment))), 'latin1');
      const count = staysBehind && host === 'n3' && segment === ACTIVE ? 0 : 10;
      const blank = Buffer.alloc(Math.max(0, log.length - count * FRAME_BYTES));
      expect(log).toEqual(Buffer.concat([frames(segment.start, segment.start + count), blank]));
    }
}

/** The node with the overrun is an active primary. Its failover is not simulated, so a full stop follows. */
const AWAITS_FAILOVER = ['104-0', '308-0'];

/** The overrun is not on the failed node, and the majority needs that node. It still hangs, so it is stopped first. */
const BESIDE_HUNG_NODE = ['104-0', '302-1', '308-0'];

const OUTAGES = {
  local: realOutages('104-1', '104-2', '206-1', '210-1'),
  remote: select(realOutages('206-0'), (name) => ['108-1', '202-2', '206-0'].includes(name)),
};

function realOutage(name: string) {
  const site = new Site([]);
  unpackOutage(name, site.cwd, true);
  const { already_down: failed, acknowledged } = JSON.parse(
    String(site.read('expected.json')),
  ) as Record<'already_down' | 'acknowledged', string[]>;
  const missingOn = (hosts: readonly string[]): string[] => {
    const logs = hosts.map((host) => storedIn(site.at(`v/${host}/log`))).join('');
    return acknowledged.filter((value) => !logs.includes(value));
  };
  return { site, hosts: readdirSync(site.at('v')), failed, missingOn };
}

const stopsOf = ({ events }: Operator): string[] => events.filter((one) => one.startsWith('stop'));

describe.each(PLACES)('with %s volumes', (place) => {
  const cases = select(
    Object.entries(CASES),
    ([, one]) => place === 'local' || one.isAlsoRemote === true,
  );
  for (const [title, route] of cases) test(title, () => expectRoute(place, route));

  describe.skipIf(NOBODY.uid === undefined)('as another user', () => {
    const command = place === 'local' ? 'diagnose' : 'agent';
    const headline = /^Do not start or stop a node yet: it is not known which nodes run/;

    test.each([
      ['an intact', [], 'sudo, start n3'],
      ['a corrupt', [rot('n3')], 'sudo, mv, start n3, refill n3'],
    ])('asks for privileges before it starts %s node', (_, changes, events) =>
      expectRoute(place, { changes, running: PEERS, headline, events }, (cluster) =>
        dropPrivileges(cluster, command, ['n3']),
      ),
    );

    test('asks for privileges if no node is visible', () =>
      expectRoute(
        place,
        { changes: [rot('n3')], headline, events: `sudo, ${REPLACE_N3}` },
        (cluster) => dropPrivileges(cluster, command, []),
      ));
  });

  test('fits a full stop for a record that no replica has on one screen', () => {
    const cluster = new ServingCluster();
    for (const host of HOSTS) rot(host)(cluster);
    const { text } = new Operator(cluster, place, HOSTS).diagnoseOnce(HOSTS);
    expect(text).toMatch(/^Stop all nodes together\. .* 1 record is not/);
  });

  test.each<[string, Partial<Disk>]>([
    ['full', { freeBytes: (path) => (path.includes('/v/n3') ? 0 : 1 << 30) }],
    [
      'read-only',
      {
        checkWritable: (path) => {
          if (path.includes('/v/n3')) throw new StorageError('EROFS', path, 'read-only');
        },
      },
    ],
  ])('starts no node while its volume is %s', async (_, fault) => {
    const cluster = new ServingCluster();
    lag(cluster);
    cluster.disk = overlay(cluster.disk, fault);
    const { steps, stoppedNodes } = await cluster.diagnose(
      place === 'local' ? 'log directories' : 'agents',
    );
    expect(steps).toMatchObject([
      { action: 'make_writable', nodes: ['malachi@n3'] },
      { action: 'diagnose' },
    ]);
    expect(stoppedNodes).toEqual([{ node: 'malachi@n3', verdict: 'unknown' }]);
    // The command sees the real disk, which is writable.
    const operator = new Operator(cluster, place, PEERS);
    await operator.follow(HOSTS);
    expect(operator.events).toEqual(['start n3', 'refill n3']);
  });

  test('asks for space on a peer before it stops the faulty node', async () => {
    const cluster = new ServingCluster();
    rot('n3')(cluster);
    cluster.running = [...HOSTS];
    cluster.disk = overlay(cluster.disk, {
      freeBytes: (path) => (path.includes('/v/n2') ? 0 : 1 << 30),
    });
    const { steps, next } = await cluster.diagnose(
      place === 'local' ? 'log directories' : 'agents',
    );
    expect(steps).toMatchObject([
      { action: 'make_writable', nodes: ['malachi@n2'] },
      { action: 'diagnose' },
    ]);
    expect(next).toEqual([]);
    const operator = new Operator(cluster, place, HOSTS);
    await operator.follow(HOSTS, '--running');
    expect(operator.events.join(', ')).toBe(REPLACE_N3);
  });

  test.each([
    ['an overrun', 0],
    ["an overrun beside a peer's blank tail", 4096],
  ])('stops one of five nodes for %s, although another is lost', async (_, blankBytes) => {
    const { site, hosts, missingOn } = realOutage('100-0');
    const copyOn = (host: string) => site.at(`v/${host}/log/bills-r0-s3`);
    const [peer = '', lost] = hosts.filter((host) => host !== 'n4' && storedIn(copyOn(host)));
    appendFileSync(findFile(copyOn(peer), '.log'), Buffer.alloc(blankBytes));
    site.remove(`v/${lost}`);
    const others = hosts.filter((host) => host !== lost);
    const operator = new Operator(site, place, others);
    await operator.follow(others, `--without malachi@${lost}`);
    // n4 is behind, so it may never trim its overruns.
    expect(operator.diagnoses[0]?.text).toMatch(/^Stop only malachi@n4\./);
    expect(operator.events).toEqual(['stop n4', 'settle', 'start n4']);
    expect(operator.diagnoses.at(-1)?.status).toBe(0);
    expect(missingOn(others)).toEqual([]);
  });

  test.for(OUTAGES[place])('stops only for an overrun after outage %s', async (name, context) => {
    const { site, hosts, failed, missingOn } = realOutage(name);
    context.skip(failed.length === 0, 'no node failed before the others');
    const operator = new Operator(site, place, hosts);
    const hung = BESIDE_HUNG_NODE.includes(name) ? failed : [];
    operator.hung = hung;
    await operator.follow(hosts);
    const faulty = hosts.filter((host) =>
      new RegExp(`@${host} .* overrun `).test(operator.diagnoses[0]?.text ?? ''),
    );
    const others = AWAITS_FAILOVER.includes(name)
      ? hosts.filter((host) => !faulty.includes(host))
      : [];
    const stops = [hung, faulty, others].filter((group) => group.length > 0);
    expect(stopsOf(operator)).toEqual(stops.map((group) => `stop ${group.join(' ')}`));
    expect(operator.events).not.toContain('accept a loss');
    expect(operator.diagnoses.at(-1)?.text).toMatch(/^(Healthy|Nothing to do|No corruption)/);
    expect(operator.running).toEqual(hosts);
    expect(missingOn(hosts)).toEqual([]);
  });
});

test.each([
  ['stops', HOSTS, SETTLE_N3],
  ['starts', PEERS, 'settle, start n3'],
])('%s no node until an unreachable host answers', (_, running, events) =>
  expectRoute(
    'remote',
    {
      changes: [overrun('n3')],
      running,
      headline: UNREAD,
      status: 3,
      events: `reach n2, ${events}`,
    },
    (cluster) => cluster.write('n2.down', ''),
  ),
);

describe('on real volumes with a hung node', () => {
  function corruptCopy(site: Site, copy: string): void {
    const log = findFile(site.at(copy), '.log');
    writeFileSync(log, readFileSync(log).fill(0x55, 1000, 1016));
  }

  test('settles the hung primary before it stops a faulty peer', async () => {
    const site = new Site([]);
    unpackOutage('hung/hung-primary', site.cwd, true);
    corruptCopy(site, 'v/n2/log/keep0-r0-s0');
    const operator = new Operator(site, 'local', HOSTS);
    operator.hung = ['n1'];
    await operator.follow(HOSTS);
    expect(operator.events.slice(0, 4)).toEqual(['stop n1', 'settle', 'start n1', 'stop n2']);
  });

  test('gets all nodes running if a failover needs the hung node', async () => {
    const site = new Site([]);
    unpackOutage('hung/hung-and-down', site.cwd, true);
    const operator = new Operator(site, 'local', ['n2', 'n3']);
    operator.hung = ['n3'];
    await operator.follow(HOSTS);
    expect(operator.diagnoses[0]?.text).toMatch(
      /^Check malachi@n3 first\. malachi@n1 cannot start/,
    );
    expect(operator.events).toEqual(['stop n3', 'stop n2', 'apply', 'start n1 n2 n3']);
    expect(operator.diagnoses.at(-1)?.status).toBe(0);
  });

  test('keeps a majority of each active replica set among five nodes', () => {
    const { site, hosts } = realOutage('100-2');
    site.remove('v/n3/ra');
    cpSync(realOutage('100-1').site.at('v/n3/ra'), site.at('v/n3/ra'), { recursive: true });
    site.write('v/n2/ra/malachi@n2/names.dets', '');
    expect(new Operator(site, 'local', hosts).diagnoseOnce(hosts).text).toMatch(CHECK_N3);
  });
});
