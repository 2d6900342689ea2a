/* n1 has lost a sealed segment with ten records. Both of its neighbors are still there. */
import { cpSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { UnpackedCluster } from '../../helpers/advice/unpacked-cluster.js';
import { schemaViolations } from '../../helpers/cli/schema.js';

const SCRUB = 'scrub --node malachi@malachi1=v/n1/log --state n1.state';
const WITH_SNAPSHOT = `${SCRUB} --metadata snapshot.json`;
const COPY = 'v/n1/log/logs-r0-s1';

/** The snapshots come from a copy of all volumes, so that n1 can lack its Raft state. */
function refresh(cluster: UnpackedCluster): void {
  expect(cluster.run('metadata cluster --out snapshot.json').status).toBe(0);
}

/** One scrub has seen the copy intact, and the next has missed it. */
function afterFirstAbsence({ hasRaftState = false } = {}): UnpackedCluster {
  const cluster = new UnpackedCluster('outages/000-cut');
  cpSync(cluster.at('v'), cluster.at('cluster'), { recursive: true });
  if (!hasRaftState) rmSync(cluster.at('v/n1/ra'), { recursive: true });
  refresh(cluster);
  expect(cluster.run(WITH_SNAPSHOT).status).toBe(0);
  renameSync(cluster.at(COPY), cluster.at('lost'));

  const { status, stdout } = cluster.run(WITH_SNAPSHOT);

  expect(status).toBe(0);
  expect(stdout.replace(/\s+/g, ' ')).toContain(
    'Not assessed: 1 sealed segment in the metadata has no file here. It may have expired: refresh the metadata, and run scrub again.',
  );
  return cluster;
}

test('reports the segment after a refresh, until the copy is back', () => {
  const cluster = afterFirstAbsence();
  refresh(cluster);

  const { status, stdout } = cluster.run(`${WITH_SNAPSHOT} --json`);

  expect(schemaViolations(stdout)).toEqual([]);
  expect({ status, ...(JSON.parse(stdout) as object) }).toMatchObject({
    status: 1,
    copies_absent: 1,
    findings: [{ kind: 'short', path: COPY, last_seen_good: expect.any(String) as string }],
  });

  const text = cluster.run(`${WITH_SNAPSHOT} --metrics n1.prom`).stdout;
  expect(text).toContain('still lists 10 records');
  expect(text).not.toContain('Not assessed');
  const metrics = readFileSync(cluster.at('n1.prom'), 'utf8');
  expect(metrics).toContain('malachi_scrub_findings_total{node="malachi@malachi1",kind="short"} 1');
  expect(cluster.run(SCRUB).status).toBe(1);

  renameSync(cluster.at('lost'), cluster.at(COPY));
  expect(cluster.run(SCRUB).status).toBe(0);
});

test.each(['snapshot.json', 'v/n1/ra', 'v/n2/ra'])(
  "reports the segment beside the node's own Raft state, although %s has not changed",
  (metadata) => {
    const cluster = afterFirstAbsence({ hasRaftState: true });

    expect(cluster.run(`${SCRUB} --metadata ${metadata}`).status).toBe(1);
  },
);

test("does not take another node's unchanged Raft state for a refresh", () => {
  expect(afterFirstAbsence().run(`${SCRUB} --metadata v/n2/ra`).status).toBe(0);
});

test('does not take a new snapshot of a Raft minority for a refresh', () => {
  const cluster = afterFirstAbsence();
  cluster.run('metadata v/n2 --out minority.json');

  expect(cluster.run(`${SCRUB} --metadata minority.json`).status).toBe(0);
});

test('takes neither a new copy of the old snapshot nor a second file for a refresh', () => {
  const cluster = afterFirstAbsence();
  cluster.write('old.json', readFileSync(cluster.at('snapshot.json')));
  expect(cluster.run(`${SCRUB} --metadata old.json`).status).toBe(0);

  renameSync(cluster.at('snapshot.json'), cluster.at('old.json'));
  refresh(cluster);
  expect(cluster.run(`${WITH_SNAPSHOT} --metadata old.json`).status).toBe(0);
});

test('forgets the segment once the metadata no longer lists it', () => {
  const cluster = afterFirstAbsence();
  refresh(cluster);
  expect(cluster.run(WITH_SNAPSHOT).status).toBe(1);

  rmSync(cluster.at('snapshot.json'));
  expect(cluster.run('metadata cluster --topic events --out snapshot.json').status).toBe(0);

  expect(cluster.run(WITH_SNAPSHOT).status).toBe(0);
});

test('does not miss an empty seal that has no directory', () => {
  const cluster = new UnpackedCluster('seals/sound');
  expect(cluster.has('v/n1/log/roll-r0-s1')).toBe(false);

  const { stdout } = cluster.run(`${SCRUB} --metadata v/n1/ra --json`);

  expect(JSON.parse(stdout)).toMatchObject({ copies_absent: 0, findings: [] });
});
