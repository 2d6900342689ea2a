/* What rebuilds and salvages keep of the current server's Raft state, and what they say about the rest. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { CurrentCluster, type TopicState } from '../../helpers/raft/current-cluster.js';
import { select } from '../../helpers/selection.js';

const SALVAGE = '--salvage-raft';
const WITHOUT_N3 = [SALVAGE, '--without', 'malachi@n3'];
const REPEAT = 'repeat any lost legal holds and purges';
const AUDIT = 'audit the users and their rights';

interface SavedPlan {
  readonly raft_groups: readonly { readonly salvage?: object }[];
}

/** Deletes the files of the metadata group on every node. The other groups stay intact. */
function loseMetadata(cluster: CurrentCluster, files: RegExp): void {
  const paths = readdirSync(join(cluster.cwd, 'v'), { recursive: true, encoding: 'utf8' });
  for (const path of paths.filter((one) => one.includes('/MALACH') && files.test(one)))
    cluster.remove(path);
}

describe('after the restore of an old ra/', () => {
  test.each(select(['raft/upgraded', 'raft/records'], (_, at) => at === 0))(
    'a salvage of %s names holds, purges, bindings, users and rights',
    (name) => {
      const cluster = new CurrentCluster(name);
      cluster.restoreBackup();
      expect(cluster.run('diagnose', 'v').text).toContain('A backup lacks later changes to users');
      const { plan, review, steps } = cluster.repair(SALVAGE);

      for (const text of [plan, review])
        expect(text).toMatch(
          /Deleted users.*Revoked rights.*Purged.*legal holds.*its retention policy/,
        );
      expect(steps).toMatch(new RegExp(`${AUDIT}.*each topic's retention policy.*${REPEAT}`));
      expect(plan + review + steps).not.toContain('machine version');
      for (const { salvage } of cluster.json<SavedPlan>('plan.json').raft_groups)
        expect(salvage).toMatchObject({ gaps: [{ last: null }], may_lack_upgrade: true });
    },
  );

  test('a salvage without one node warns that the cluster stays at the old version', () => {
    const cluster = new CurrentCluster('raft/upgraded');
    cluster.remove('n3');
    cluster.restoreBackup();
    expect(cluster.plan(...WITHOUT_N3)).toContain(
      'stays at machine version 7, and refuses consumer groups, purges and legal holds.',
    );
  });
});

test('the steps after a salvage of all nodes name the holds, but no machine version', () => {
  const cluster = new CurrentCluster('raft/records');
  cluster.empty(cluster.nodes, 'ra');
  const { plan, review, steps } = cluster.repair(SALVAGE);

  expect(steps).toContain(REPEAT);
  expect(plan + review + steps).not.toContain('machine version');
});

describe('a salvage without one node', () => {
  test('warns of version 0, and has the disk replaced before the holds are repeated', () => {
    const cluster = new CurrentCluster('raft/records');
    cluster.remove('n3');
    cluster.empty(cluster.nodes, 'ra');
    const { plan, review, steps } = cluster.repair(...WITHOUT_N3);

    for (const text of [plan, review, steps])
      expect(text).toContain(
        'Until malachi@n3 runs with a new disk, the cluster stays at machine version 0',
      );
    expect(steps).toMatch(new RegExp(`start only .* Replace each lost disk .* ${REPEAT}`));
  });

  test('names neither the version nor the users if only some metadata entries are lost', () => {
    const cluster = new CurrentCluster('raft/records');
    cluster.remove('n3');
    loseMetadata(cluster, /\.segment$/);
    const { plan, review, steps } = cluster.repair(...WITHOUT_N3);

    expect(steps).toContain(REPEAT);
    expect(plan + review + steps).not.toMatch(/machine version|users|rights/);
  });
});

test('a rebuild from a minority keeps its state, and names what may be lost', () => {
  const cluster = new CurrentCluster('raft/records');
  cluster.empty(['n2', 'n3'], 'ra', 'log');

  for (const text of Object.values(cluster.repair('--rebuild-raft')))
    expect(text).toContain(
      'users, API tokens, rights, policies, policy bindings, legal holds and purges.',
    );
  expect(cluster.state()).toEqual(cluster.expected);
});

test('a rebuild after a start race restores the state', () => {
  const cluster = new CurrentCluster('raft/start-race');
  cluster.repair('--rebuild-raft');
  expect(cluster.state()).toEqual(cluster.expected);
});

test('intact batches are healthy', () => {
  expect(new CurrentCluster('raft/batches').run('diagnose', 'v').status).toBe(0);
});

describe('a single node with a corrupt WAL', () => {
  /** Each of the seven groups starts with an election of 76 bytes. The metadata group is the fifth. */
  const firstRecord = (group: number): number => 5 + 76 * group;
  const METADATA = firstRecord(4);
  const ENTRY = 60;

  const flip = (positions: readonly number[]) => (wal: Buffer) => {
    for (const at of positions) wal.writeUInt8(wal.readUInt8(at) ^ 0x45, at);
    return wal;
  };
  const safeguardsOf = (state: Record<string, TopicState>) =>
    Object.entries(state)
      .map(([name, { legal_hold, ranges }]) => {
        const purged = ranges.filter(({ logical_start }) => logical_start > 0);
        return [name, legal_hold, purged.map(({ seq, logical_start }) => [seq, logical_start])];
      })
      .sort();

  test.each(
    select<[string, number[]]>(
      [
        ["the entry of the metadata's first record", [METADATA + ENTRY]],
        ['every first record', [0, 1, 2, 3, 4, 5, 6].map((group) => firstRecord(group) + ENTRY)],
        ["an earlier uid and the metadata's number", [firstRecord(3) + 12, METADATA + 2]],
        ["the metadata's second record", [firstRecord(7) + 100]],
        ...Object.entries({ checksum: 24, length: 30, index: 38, term: 46 }).map(
          ([field, at]): [string, number[]] => [`the first record's ${field}`, [METADATA + at]],
        ),
      ],
      (_, at) => at < 4,
    ),
  )('keeps its holds and purges after a bad byte in %s', (_, positions) => {
    const cluster = new CurrentCluster('raft/single');
    cluster.changeWal('n1', flip(positions));
    cluster.repair(SALVAGE);
    expect(safeguardsOf(cluster.state())).toEqual(safeguardsOf(cluster.expected));
  });

  test.each(
    select(Object.entries({ uid: 12, flags: 0, number: 2, 'uid length': 4 }), (_, at) => at === 0),
  )("loses nothing after a bad byte in a first record's %s", (_, at) => {
    const cluster = new CurrentCluster('raft/single');
    cluster.changeWal('n1', flip([METADATA + at]));

    expect(cluster.repair('--rebuild-raft').review).not.toMatch(/DATA LOSS|Warning/);
    expect(cluster.state()).toEqual(cluster.expected);
  });

  test.each<[string, (wal: Buffer) => Buffer]>([
    ["the metadata's first record is destroyed", (wal) => wal.fill(0, METADATA, firstRecord(5))],
    ['its end is destroyed', (wal) => wal.fill(0xff, wal.length / 2)],
  ])('reports the loss if %s', (_, change) => {
    const cluster = new CurrentCluster('raft/single');
    cluster.changeWal('n1', change);
    expect(cluster.plan(SALVAGE)).toMatch(
      /Raft entries are lost from malachi_log.*Purged.*legal holds/,
    );
  });
});
