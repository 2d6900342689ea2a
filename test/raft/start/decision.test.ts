/* Whether and how the nodes may start, on volumes that real nodes wrote. */
import {
  cpSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { StorageError } from '../../../src/errors.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { readReport } from '../../helpers/cli/report-file.js';
import { contentState } from '../../helpers/disk/tree-state.js';
import {
  fixturePath,
  pathsBelow,
  realVolumes,
  type ShownDiagnosis,
} from '../../helpers/raft/real-volumes.js';
import { VOLUMES, goldenCase, nodeName } from '../../helpers/raft/volumes.js';

const [N1, N2, N3] = ['malachi@n1', 'malachi@n2', 'malachi@n3'];
const startsOf = ({ steps }: ShownDiagnosis) =>
  steps.filter(({ kind }) => kind === 'start').map(({ nodes }) => nodes);
const actionsOf = ({ steps }: ShownDiagnosis) => steps.map((step) => step.raft_action ?? step.kind);
const remove = (path: string) => rmSync(path, { recursive: true });

function clusterFile(cwd: string, host: object = {}): string {
  const program = fixturePath('../bin/malachi.js');
  const entries = <T>(valueOf: (volume: string) => T) =>
    Object.fromEntries(VOLUMES.map((volume) => [`malachi@${volume}`, valueOf(volume)]));
  const nodes = entries((volume) => join(cwd, 'v', volume, 'log'));
  const hosts = entries((volume) => ({ exec: ['env'], program, ...(volume === 'n3' && host) }));
  writeFileSync(join(cwd, 'cluster.json'), JSON.stringify({ nodes, hosts }));
  return '--cluster cluster.json';
}

describe.each(['local', 'remote'])('%s volumes', (access) => {
  const open = (name: string) => {
    const volumes = realVolumes(name);
    if (name === 'volume-lost') mkdirSync(join(volumes.root, 'n3/log'));
    const cluster = access === 'remote' ? ` ${clusterFile(volumes.cwd)}` : '';
    return { ...volumes, cluster, target: cluster.trim() || 'v' };
  };

  test.each([
    ['raft-names-gone', 'names.dets'],
    ['raft-users-corrupt', '0000000000000001.segment'],
    ['raft-wal-corrupt', '0000000000000002.wal'],
  ])('%s: the intact majority starts first', (name, file) => {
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

  test.each(['raft-all-corrupt', 'raft-replaced', 'two-raft-lost'])(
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
    const { target, cluster, run, diagnose } = open('group-allshort');
    const file = `--metadata ${fixturePath('golden-raft/group-allshort/expected.json')}`;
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
    const { stdout, status } = run(`apply plan.json --apply --yes --json${cluster}`);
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
  expect(page('v --metadata saved.json')).toMatch(/^Healthy.*assumes that every node has its Raft/);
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
    expect(page('v --metadata saved.json')).toMatch(text);
  },
);

test('a backup that is passed as --ra-dir does not prove that its node has Raft state', () => {
  const { root, cwd, page } = realVolumes('boot/three');
  renameSync(join(root, 'n3/ra'), join(cwd, 'backup'));
  expect(page('v --ra-dir v/n1 --ra-dir v/n2 --ra-dir backup')).toContain(
    'assumes that n3@127.0.0.1 has its Raft state',
  );
});

test('empty Raft directories on every node forbid a start', () => {
  const { root, diagnose } = realVolumes('boot/three');
  for (const volume of VOLUMES) remove(join(root, volume, 'ra', nodeName(volume)));
  const diagnosis = diagnose();
  expect(actionsOf(diagnosis)).toEqual(['keep_stopped', 'diagnose']);
  expect(JSON.stringify(diagnosis.steps)).not.toContain('choices');
});

test('an unreadable Raft directory is neither damaged nor known to be intact', async () => {
  const { root, run, cwd } = realVolumes('boot/three');
  run('metadata --ra-dir v/n1 --ra-dir v/n2 --out saved.json');
  const disk = overlay(nodeDisk, {
    open: (path, mode) => {
      if (path.includes('/n3/ra/')) throw new StorageError('EACCES', path, `${path}: denied`);
      return nodeDisk.open(path, mode);
    },
  });
  const args = ['diagnose', root, '--metadata', join(cwd, 'saved.json'), '--json'];
  expect(JSON.parse((await runInProcess(args, disk)).stdout)).toMatchObject({
    raft_nodes: [{ state: 'intact' }, { state: 'intact' }, { state: 'unchecked' }],
    steps: [],
  });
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

describe('several histories', () => {
  test('replaced members are reported with what they list', () => {
    const { run, page } = realVolumes('boot/three-after-race');
    expect(page().match(/lists 5 segments, but was replaced/g)).toHaveLength(2);
    const { status, stderr } = run(
      'metadata --ra-dir v/n1 --ra-dir v/n2 --ra-dir v/n3 --out m.json',
    );
    expect(stderr).toContain('was replaced');
    expect(status).toBe(1);
  });

  test('giving up the replaced members does not allow a start that deletes their segments', () => {
    const { diagnose, follow } = realVolumes('raft-replaced');
    follow(diagnose().steps.flatMap(({ choices = [] }) => choices));
    expect(actionsOf(diagnose())).toEqual(['metadata', 'diagnose']);
  });

  test("another cluster's Raft directory blocks a start until it is moved aside", () => {
    const { root, run, diagnose, follow } = realVolumes('boot/three');
    remove(join(root, 'n3/ra'));
    cpSync(goldenCase('killed/n3/ra'), join(root, 'n3/ra'), { recursive: true });
    expect(run('metadata --ra-dir v/n1 --ra-dir v/n2 --ra-dir v/n3 --out m.json').status).toBe(1);
    const diagnosis = diagnose();
    expect(diagnosis.start_order).toBe('forbidden');
    const choices = diagnosis.steps.flatMap((step) => step.choices ?? []);
    follow(choices.filter(({ when }) => when.includes(nodeName('n3'))));
    expect(startsOf(diagnose())).toEqual([['n1', 'n2'].map(nodeName), [nodeName('n3')]]);
  });

  test('a majority that was restored from an older backup must not outvote the newest member', () => {
    const { root, diagnose } = realVolumes('short');
    // Without the WAL and the applied indexes, the segment files are a consistent older state.
    pathsBelow(root, /^n[23].*(\.wal|meta\.dets|_marker)$/).forEach(remove);
    const diagnosis = diagnose();
    expect(diagnosis.start_order).toBe('forbidden');
    expect(diagnosis.errors[0]?.message).toContain(`is missing on ${N2} and ${N3}`);
  });
});

describe('other entries of ra/', () => {
  test('a copy of a node directory is mentioned and ignored', () => {
    const { find, page } = realVolumes('boot/three');
    const directory = find(/ra\/n1@[^/]+$/);
    cpSync(directory, `${directory}.bak`, { recursive: true });
    expect(page()).toMatch(/^Healthy.*Ignored copies of Raft directories: \S+\.bak/);
  });

  test('a volume that was started under two names gets its name back', () => {
    const { root, diagnose, follow, page } = realVolumes('boot/single');
    mkdirSync(join(root, 'ra/malachi@3f9a1c'));
    writeFileSync(join(root, 'ra/malachi@3f9a1c/0000000000000001.wal'), 'RAWA\x01');
    expect(page()).toMatch(/node name back to nonode@nohost.*Do not set MALACHI_ADOPT/);
    follow(diagnose().steps);
    expect(diagnose().steps).toEqual([]);
  });

  test('a node directory with the state of another node is damaged', () => {
    const { root, diagnose } = realVolumes('short');
    remove(join(root, 'n3/ra', N3));
    renameSync(join(root, 'n2/ra', N2), join(root, 'n3/ra', N3));
    expect(diagnose().raft_nodes.map(({ state }) => state)).toEqual([
      'intact',
      'missing',
      'damaged',
    ]);
  });

  test('macOS companion files are skipped when reading, and removed before a start', () => {
    const { root, run, diagnose, follow } = realVolumes('boot/single-restarted');
    const files = readdirSync(root, { recursive: true }).length;
    for (const path of pathsBelow(root, /\.(wal|segment)$/))
      writeFileSync(path.replace(/[^/]+$/, '._$&'), '\0\x05\x16\x07\0\x02\0\0');
    expect(run('metadata --ra-dir v --out m.json').status).toBe(0);
    const diagnosis = diagnose();
    expect(actionsOf(diagnosis)).toEqual(['backup', 'remove_stray_files', 'start', 'check']);
    follow(diagnosis.steps);
    expect(readdirSync(root, { recursive: true })).toHaveLength(files);
    expect(diagnose().steps).toEqual([]);
  });
});
