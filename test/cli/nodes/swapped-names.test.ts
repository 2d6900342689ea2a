/* The volumes have no Raft state. n2 was cut off, so it is no replica of the five newest segments. */
import { readdirSync, rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { UnpackedCluster } from '../../helpers/advice/unpacked-cluster.js';

const named = (...hosts: string[]): string =>
  hosts.map((host, at) => `--node malachi@malachi${at + 1}=v/${host}/log`).join(' ');
const CORRECT = named('n1', 'n2', 'n3');
const SWAPPED = named('n2', 'n1', 'n3');
const METADATA = '--metadata snapshot.json';
const SWAP = 'malachi@malachi1 has the segments of malachi@malachi2';

/** The primary n1 also lacks an active copy. */
function withoutRaftState(): UnpackedCluster {
  const cluster = new UnpackedCluster('outages/000-cut');
  cluster.run('metadata v --out snapshot.json');
  for (const host of cluster.hosts) rmSync(cluster.at(`v/${host}/ra`), { recursive: true });
  rmSync(cluster.at('v/n1/log/events-r0-s2'), { recursive: true });
  return cluster;
}

function run(cluster: UnpackedCluster, line: string) {
  const { status, stdout, stderr } = cluster.run(line);
  return { status, text: (stdout + stderr).replace(/\s+/g, ' ') };
}

test('a plan under swapped names needs a confirmation, and corrected names do not', () => {
  const cluster = withoutRaftState();
  const before = cluster.files();

  expect(run(cluster, `diagnose ${SWAPPED} ${METADATA}`).text).toContain(SWAP);
  const planned = cluster.run(`diagnose ${SWAPPED} ${METADATA} --plan-out swapped.json --json`);
  expect(JSON.parse(planned.stdout)).toMatchObject({
    next: [{ reason: expect.stringContaining('Only if the mounts and the node names') as string }],
  });
  const refused = run(cluster, `apply swapped.json ${SWAPPED} --apply`);

  expect(refused.status).toBe(4);
  expect(refused.text).toContain('then add --confirm-volume malachi@malachi1');
  expect(cluster.files()).toEqual(before);

  expect(run(cluster, `diagnose ${CORRECT} ${METADATA} --plan-out plan.json`).text).not.toContain(
    'swapped',
  );
  expect(cluster.run(`apply plan.json ${CORRECT} --apply`).status).toBe(0);
});

test('confirmed volumes are repaired', () => {
  const cluster = withoutRaftState();
  cluster.run(`diagnose ${SWAPPED} ${METADATA} --plan-out plan.json`);
  const confirmations = '--confirm-volume malachi@malachi1 --confirm-volume malachi@malachi2';

  expect(cluster.run(`apply plan.json ${SWAPPED} ${confirmations} --apply`).status).toBe(0);
});

test('a diagnosis of hosts or of inventories finds the swap too', () => {
  const cluster = withoutRaftState();
  const hosts = ['n2', 'n1', 'n3'];
  const byNode = <T>(valueOf: (host: string) => T) =>
    Object.fromEntries(hosts.map((host, at) => [`malachi@malachi${at + 1}`, valueOf(host)]));
  const nodes = byNode((host) => cluster.at(`v/${host}/log`));
  cluster.write('cluster.json', JSON.stringify({ nodes, hosts: byNode((ssh) => ({ ssh })) }));
  cluster.run(`inventory --records ${SWAPPED} --out all.json`);

  for (const nodes of ['--cluster cluster.json', '--inventory all.json'])
    expect(run(cluster, `diagnose ${nodes} ${METADATA}`).text).toContain(SWAP);
});

test('a repair under swapped names needs --yes, and its dry run says so', () => {
  const cluster = withoutRaftState();
  const repair = `repair ${SWAPPED} ${METADATA}`;
  const copies = () => readdirSync(cluster.at('v/n2/log'));
  const before = copies();

  for (const line of [repair, `${repair} --apply`]) {
    const { status, text } = run(cluster, line);
    expect(status).toBe(4);
    expect(text).toContain('v/n1/log has the segments of malachi@malachi1');
    expect(text).not.toContain('To apply');
  }
  expect(copies()).toEqual(before);
  expect(run(cluster, `repair ${CORRECT} ${METADATA}`).text).not.toContain('swapped');

  cluster.run(`${repair} --apply --yes`);
  expect(copies()).toContain('events-r0-s1');
});
