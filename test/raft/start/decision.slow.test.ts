/* Whether and how the nodes may start, on volumes that real nodes wrote. */
import { cpSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { readReport } from '../../helpers/cli/report-file.js';
import { contentState } from '../../helpers/disk/tree-state.js';
import {
  N1,
  N2,
  N3,
  actionsOf,
  fixturePath,
  remove,
  startsOf,
  pathsBelow,
  realVolumes,
  type ShownDiagnosis,
} from '../../helpers/raft/real-volumes.js';
import { VOLUMES, nodeName } from '../../helpers/raft/volumes.js';
import { shareOf } from '../../helpers/selection.js';

function clusterFile(cwd: string, host: object = {}): string {
  const program = fixturePath('../bin/malachi.js');
  const entries = <T>(valueOf: (volume: string) => T) =>
    Object.fromEntries(VOLUMES.map((volume) => [`malachi@${volume}`, valueOf(volume)]));
  const nodes = entries((volume) => join(cwd, 'v', volume, 'log'));
  const hosts = entries((volume) => ({ exec: ['env'], program, ...(volume === 'n3' && host) }));
  writeFileSync(join(cwd, 'cluster.json'), JSON.stringify({ nodes, hosts }));
  return '--cluster cluster.json';
}

const ACCESSES = ['local', 'remote'];

describe.each(ACCESSES)('%s volumes', (access) => {
  const open = (name: string) => {
    const volumes = realVolumes(name);
    if (name === 'volume-lost') mkdirSync(join(volumes.root, 'n3/log'));
    const cluster = access === 'remote' ? ` ${clusterFile(volumes.cwd)}` : '';
    return { ...volumes, cluster, target: cluster.trim() || 'v' };
  };

  test.each(
    shareOf<[string, string], string>(
      [
        ['raft-names-gone', 'names.dets'],
        ['raft-users-corrupt', '0000000000000001.segment'],
        ['raft-wal-corrupt', '0000000000000002.wal'],
      ],
      access,
      ACCESSES,
    ),
  )('%s: the intact majority starts first', (name, file) => {
    const { cwd, target, diagnose, follow } = open(name);
    const diagnosis = diagnose(target);
    expect(startsOf(diagnosis)).toEqual([[N1, N2], [N3]]);
    expect(diagnosis.errors.map(({ path }) => path)).toEqual([expect.stringContaining(file)]);
    expect(diagnosis.steps.at(-2)).toMatchObject({ wait_for: [N1, N2], report_only_sweep: true });
    follow(diagnosis.steps);
    const backups = pathsBelow(cwd, /malachi-kept\/[^/]+\/raft\/malachi@n\d$/);
    expect(backups.map((path) => statSync(dirname(path)).mode & 0o777)).toEqual([
      0o700, 0o700, 0o700,
    ]);
    expect(diagnose(target)).toMatchObject({ without_raft_state: [N3], errors: [] });
  });

  test.each(shareOf(['raft-all-corrupt', 'raft-replaced', 'two-raft-lost'], access, ACCESSES))(
    '%s: no node starts',
    (name) => {
      const { root, target, cluster, run, diagnose, follow } = open(name);
      const segments = () => VOLUMES.map((volume) => contentState(join(root, volume, 'log')));
      const before = segments();
      const diagnosis = diagnose(`${target} --plan-out plan.json`);
      expect([...new Set(actionsOf(diagnosis))]).toEqual(['backup', 'keep_stopped', 'diagnose']);
      expect(JSON.stringify(diagnosis.steps)).not.toMatch(/--url|LOG_DIR=true/);
      follow(diagnosis.steps);
      const { stdout, status } = run(`apply plan.json --apply${cluster}`);
      expect(stdout).toMatch(/must not be started/);
      expect([status, segments()]).toEqual([1, before]);
    },
  );

  test('a metadata file without consumer positions does not hide a loss', () => {
    const { cwd, target, cluster, run, diagnose } = open('group-allshort');
    cpSync(fixturePath('golden-raft/group-allshort/expected.json'), join(cwd, 'saved.json'));
    const file = '--metadata saved.json';
    expect(diagnose(`${target} ${file}`)).toMatchObject({
      consumer_groups: [{ group: 'workers', committed: 177, end: 172 }],
    });
    run(`diagnose ${target} ${file} --plan-out plan.json --fill-lost orders-r0-s5`);
    expect(run(`apply plan.json --apply${cluster}`).status).toBe(0);
    expect(diagnose(target).steps).toEqual([]);
  });

  test.each([
    ['short', []],
    ['volume-lost', [[N1, N2], [N3]]],
  ])('%s: a plan restores every record, orders the start and can be undone', (name, starts) => {
    const { root, target, cluster, run } = open(name);
    const logs = () => VOLUMES.map((volume) => contentState(join(root, volume, 'log')));
    const before = logs();
    expect(run(`diagnose ${target} --plan-out plan.json`).status).toBe(1);
    const confirmation = name === 'volume-lost' ? ` --confirm-volume ${N3}` : '';
    const { stdout, status } = run(`apply plan.json --apply --json${confirmation}${cluster}`);
    const { diagnosis } = JSON.parse(stdout) as { diagnosis: ShownDiagnosis };
    expect([status, startsOf(diagnosis)]).toEqual([starts.length === 0 ? 0 : 1, starts]);
    const { acknowledged } = JSON.parse(
      readFileSync(fixturePath(`golden-raft/${name}/expected.json`), 'utf8'),
    ) as { acknowledged: Record<string, [string, string][]> };
    for (const [topic, records] of Object.entries(acknowledged)) {
      const lines = run(`dump v/n3/log --topic ${topic} --format ndjson`).stdout.trim().split('\n');
      expect(lines.map((line) => JSON.parse(line) as unknown)).toMatchObject(
        records.map(([key, value]) => ({ key: { data: key }, value: { data: value } })),
      );
    }
    expect(run(`restore plan.json --apply${cluster}`).status).toBe(0);
    expect(logs()).toEqual(before);
  });
});

test('a ra_dir that does not exist is an error, not a replaced disk', () => {
  const { cwd, run } = realVolumes('short');
  const { status, stderr } = run(`diagnose ${clusterFile(cwd, { ra_dir: '/no/such/ra' })}`);
  expect(stderr).toMatch(/malachi@n3.*\/no\/such\/ra: no such directory/);
  expect(status).toBe(2);
});

test('the Raft state is checked even if the metadata comes from a file', () => {
  const { diagnose } = realVolumes('raft-users-corrupt');
  const { run, cwd } = realVolumes('short');
  run('metadata --ra-dir v/n1 --ra-dir v/n2 --out saved.json');
  expect(startsOf(diagnose(`v --metadata ${cwd}/saved.json`))).toEqual([[N1, N2], [N3]]);
});

test('a start from log directories alone states its assumption', () => {
  const { root, run, diagnose, page, follow } = realVolumes('short');
  run('metadata --ra-dir v/n1 --ra-dir v/n2 --out saved.json');
  for (const volume of VOLUMES) remove(join(root, volume, 'ra'));
  const { steps } = diagnose('v --metadata saved.json');
  expect(steps[1]).toMatchObject({ kind: 'start', assumes_raft_state: [N1, N2, N3] });
  expect(steps[1]?.what).toContain('assumes that every node has its Raft state');
  follow(steps);
  expect(page('v --metadata saved.json')).toMatch(/^Healthy.*The Raft state was not checked/);
});

test.each([
  [['n3'], [[N1, N2], [N3]], /Starting malachi@n3 before/],
  [
    ['n2', 'n3'],
    [[N1, N2, N3]],
    /empty on malachi@n2 and malachi@n3.*no node may start.*SWEEP=report/,
  ],
])(
  'without Raft directories, empty log directories on %j affect the start',
  (empty, starts, text) => {
    const { root, run, diagnose, page } = realVolumes('short');
    run('metadata --ra-dir v/n1 --ra-dir v/n2 --out saved.json');
    for (const volume of VOLUMES) remove(join(root, volume, 'ra'));
    for (const volume of empty) pathsBelow(join(root, volume, 'log'), /^[^/]+$/).forEach(remove);
    expect(startsOf(diagnose('v --metadata saved.json'))).toEqual(starts);
    expect(page('v --metadata saved.json --steps')).toMatch(text);
  },
);

test('a backup that is passed as --ra-dir does not prove that its node has Raft state', () => {
  const { root, cwd, page } = realVolumes('boot/three');
  renameSync(join(root, 'n3/ra'), join(cwd, 'backup'));
  expect(page('v --ra-dir v/n1 --ra-dir v/n2 --ra-dir backup')).toContain(
    'The Raft state of n3@127.0.0.1 was not checked',
  );
});

test('empty Raft directories on every node forbid a start', () => {
  const { root, diagnose } = realVolumes('boot/three');
  for (const volume of VOLUMES) remove(join(root, volume, 'ra', nodeName(volume)));
  const diagnosis = diagnose();
  expect(actionsOf(diagnosis)).toEqual(['keep_stopped', 'diagnose']);
  // No choice starts a node.
  expect(
    diagnosis.steps.flatMap(({ choices = [] }) => choices).map(({ commands }) => commands),
  ).toEqual([['malachi diagnose v --plan-out plan.json --salvage-raft']]);
});

test('no step stops a running cluster that could not start again', () => {
  const { root, diagnose } = realVolumes('short');
  pathsBelow(root, /names\.dets$/).forEach(remove);
  const diagnosis = diagnose('v --running');
  expect(actionsOf(diagnosis)).toEqual(['backup', 'keep_stopped', 'diagnose']);
  expect(diagnosis.steps[1]?.what).toContain('Do not stop a running node');
});

test('a report has the findings and the start order', () => {
  const { cwd, run } = realVolumes('raft-names-gone');
  const markdown = run('report v --format markdown --out -').stdout;
  run('report v --out report.html');
  const html = readFileSync(join(cwd, 'report.html'), 'utf8');
  for (const text of [markdown, readReport(html).text]) {
    expect(text).toContain('no usable Raft state');
    expect(text).toMatch(/Raft state: \S+names\.dets: the file is missing/);
    expect(text).toContain('Keep malachi@n3 stopped');
  }
});

test('an excluded node is not among those that start', () => {
  const { root, diagnose, page } = realVolumes('raft-names-gone');
  remove(join(root, 'n3'));
  expect(diagnose(`v --without ${N3}`).steps).toEqual([]);
  expect(page(`v --without ${N3}`)).toContain(`start only ${N1} and ${N2} together`);
});
