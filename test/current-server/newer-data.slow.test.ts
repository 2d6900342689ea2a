/* Every versioned structure against every command, on the volumes of a healthy cluster of 0.30.0. */
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { commandGroups } from '../../src/cli/command-table.js';
import { diagnose, inspect, planOverrun, nodeDisk } from '../../src/index.js';
import {
  differingPaths,
  UnpackedCluster,
  type Access,
} from '../helpers/advice/unpacked-cluster.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import {
  ACTIVE_SEGMENT,
  NEWER_DATA,
  SEALED_SEGMENT,
  type NewerKind,
} from '../helpers/clusters/newer-data.js';
import { frames } from '../helpers/gate/metadata.js';

const KINDS = Object.keys(NEWER_DATA) as NewerKind[];
const IN_LOG: NewerKind[] = ['manifest', 'batch', 'marker'];
const IN_METADATA: NewerKind[] = ['wal', 'Raft segment', 'Raft snapshot', 'command'];
const IN_RAFT: NewerKind[] = [...IN_METADATA, 'snapshot store', 'table'];
const IN_FRAMES: NewerKind[] = ['batch', 'marker'];

/** Each command line, and the newer data on which it depends. With any other, it must exit 0 unless the metadata is missing. */
const COMMANDS: Readonly<Record<string, readonly NewerKind[]>> = {
  'diagnose v': KINDS,
  'diagnose v --plan-out plan.json': KINDS,
  'diagnose v --plan-out rebuild.json --rebuild-raft': KINDS,
  'diagnose v --plan-out salvage.json --salvage-raft': KINDS,
  'report v --out report.html': KINDS,
  [`explain ${ACTIVE_SEGMENT} v`]: [...IN_FRAMES, ...IN_METADATA, 'snapshot store'],
  'inspect v': IN_LOG,
  'compare v --metadata saved.json': IN_LOG,
  'inventory --node malachi@malachi1=v/n1 --records': IN_LOG,
  'scrub --node malachi@malachi1=v/n1 --state scrub.state --metadata saved.json': [
    'manifest',
    'marker',
  ],
  'dump v/n1/log': IN_FRAMES,
  [`salvage v/n1/log/${ACTIVE_SEGMENT} --out salvaged.log`]: IN_FRAMES,
  'metadata v --out metadata.json': [...IN_METADATA, 'snapshot store'],
  'plan-overrun v': [...IN_FRAMES, ...IN_METADATA],
  'settle v --apply --yes': [...IN_FRAMES, ...IN_METADATA],
  'repair v --metadata saved.json --apply --yes': IN_LOG,
  'recover v/n1/log --apply --yes': IN_LOG,
  'reindex v/n1/log --apply --yes': ['manifest', 'marker'],
};

const OTHER_COMMANDS = {
  apply: 'runs on each plan that a diagnosis writes',
  restore: 'test/gate has its refusals',
  quarantine: "reads only malachi's own files",
  fixture: 'writes only new directories',
  check: 'runs the other commands',
  completion: 'reads no file',
};

const VERDICT = /(?<!\b(?:[Nn]o|0) )\b(?:corrupt\w*|damaged|torn|rot|bad[ _](?:index|manifest))\b/;
const OFFER =
  /DATA LOSS|--(?:rebuild|salvage)-raft|^ +(?:malachi (?:salvage|repair|recover|reindex)|mv|rm) /m;

/** A healthy cluster without blank overruns, and its snapshot in `saved.json`. */
function healthyCluster(access: Access = 'local'): UnpackedCluster {
  const cluster = new UnpackedCluster('whole-0.30/three-clean', access);
  expect(cluster.run('metadata v --out saved.json').status).toBe(0);
  expect(cluster.run('settle v --apply --yes').status).toBe(0);
  return cluster;
}

function addNewerData(cluster: UnpackedCluster, kind: NewerKind, hosts = cluster.hosts): string[] {
  return hosts.map((host) => NEWER_DATA[kind].write(cluster, host));
}

function jsonOf(cluster: UnpackedCluster, line: string) {
  const { stdout } = cluster.run(`${line} --json`);
  expect(schemaViolations(stdout)).toEqual([]);
  return JSON.parse(stdout) as {
    errors: { code: string; message: string }[];
    next: { command: string; reason: string; data_loss: boolean }[];
    steps: { kind: string }[];
  };
}

test('every command has a row', () => {
  const tested = [...Object.keys(COMMANDS), ...Object.keys(OTHER_COMMANDS)];
  const names = Object.values(commandGroups).flatMap((group) => Object.keys(group));
  expect(new Set(tested.map((line) => line.split(' ')[0]))).toEqual(new Set(names));
});

test.each(KINDS)('no command changes a newer %s, or calls it corrupt', (kind) => {
  const cluster = healthyCluster();
  const paths = addNewerData(cluster, kind);
  const before = cluster.files();

  for (const [line, dependencies] of Object.entries(COMMANDS)) {
    const { status, stdout, stderr } = cluster.run(line);
    const text = line.startsWith('dump') ? stderr : stderr + stdout;
    const words = text.replace(/\s+/g, ' ');
    expect.soft(words, line).not.toMatch(VERDICT);
    expect.soft(text, line).not.toMatch(OFFER);
    if (dependencies.includes(kind)) {
      expect.soft(status, line).not.toBe(0);
      expect.soft(words, line).toContain(NEWER_DATA[kind].version);
      expect.soft(words, line).toContain('Upgrade malachi');
    } else expect.soft(status, `${line}: ${words}`).toBe(0);

    const plan = /--plan-out (\S+)/.exec(line)?.[1];
    if (plan !== undefined && cluster.has(plan)) cluster.run(`apply ${plan} v --apply --yes`);
    expect(differingPaths(before, cluster.files()), line).toEqual([]);
  }

  const { errors } = jsonOf(cluster, 'diagnose v');
  expect(new Set(errors.map(({ code }) => code))).toEqual(new Set(['ENEWER']));
  expect(paths.some((path) => errors[0]?.message.includes(path))).toBe(true);
});

describe.each<Access>(['local', 'remote'])('on %s volumes', (access) => {
  const OTHER_LOG = 'v/n2/log/orders-r0-s0/00000000000000000000.log';

  test.each<NewerKind>(['manifest', 'batch', 'wal'])(
    'a plan repairs another segment beside one newer %s, and clears no start',
    (kind) => {
      const cluster = healthyCluster(access);
      addNewerData(cluster, kind, ['n1']);
      const before = cluster.files();
      cluster.write(OTHER_LOG, readFileSync(cluster.at(OTHER_LOG)).fill(0xff, 100, 110));

      const { next } = jsonOf(cluster, `diagnose ${cluster.targets}`);
      expect(next.map(({ reason }) => reason.split(' ')[0])).toEqual(['Upgrade', 'Plan']);
      cluster.run(String(next[1]?.command).replace('malachi ', ''));
      expect(cluster.run(`apply plan.json ${cluster.targets} --apply --yes`).status).toBe(1);

      expect(differingPaths(before, cluster.files())).toEqual([]);
      const { steps } = jsonOf(cluster, `diagnose ${cluster.targets}`);
      expect(steps.map((step) => step.kind)).toEqual(['look', 'diagnose']);
    },
  );

  test.each<[NewerKind, string[]]>([
    ['command', ['n1', 'n2', 'n3']],
    ['wal', ['n1', 'n2', 'n3']],
    ['wal', ['n2', 'n3']],
  ])('settle needs a snapshot in place of a newer %s on %j', (kind, hosts) => {
    const cluster = healthyCluster(access);
    addNewerData(cluster, kind, hosts);
    const log = cluster.at(OTHER_LOG);
    const sealed = readFileSync(log);
    appendFileSync(log, frames(24, 26));
    const settle = `settle ${cluster.targets} --apply --yes`;

    expect(jsonOf(cluster, settle).errors[0]?.code).toBe('ENEWER');
    expect(readFileSync(log).length).toBeGreaterThan(sealed.length);

    expect(cluster.run(`${settle} --metadata saved.json`).status).toBe(0);
    expect(readFileSync(log)).toEqual(sealed);
  });

  test('a newer log directory is refused', () => {
    const cluster = healthyCluster(access);
    addNewerData(cluster, 'marker', ['n2']);
    const line = `diagnose ${cluster.targets}`;
    expect(jsonOf(cluster, line).errors).toMatchObject([{ code: 'ENEWER' }]);
    expect(cluster.run(line).status).toBe(4);
  });
});

test('a snapshot is the way on from newer commands', () => {
  const cluster = healthyCluster();
  addNewerData(cluster, 'command');
  expect(jsonOf(cluster, 'diagnose v').next.map(({ command }) => command)).toEqual([
    'malachi diagnose v',
    expect.stringMatching(
      /^malachi metadata --url .* && malachi diagnose v --metadata metadata.json$/,
    ),
  ]);
  expect(cluster.run('diagnose v --metadata saved.json').status).toBe(0);
});

test.each<[NewerKind, string[]]>([
  ...IN_RAFT.map((kind): [NewerKind, string[]] => [kind, ['n2', 'n3']]),
  ['batch', ['n2', 'n3']],
  ['manifest', ['n1', 'n2', 'n3']],
])('beside a newer %s, no step stops or starts a node while %j run', (kind, running) => {
  const cluster = healthyCluster();
  addNewerData(cluster, kind, kind === 'command' ? cluster.hosts : ['n1']);
  cluster.start(running);
  const diagnosis = jsonOf(cluster, 'diagnose v');
  expect(diagnosis.next[0]?.reason).toMatch(/^Upgrade malachi/);
  expect(diagnosis).not.toHaveProperty('stopped_nodes');
  expect(['look', 'metadata', 'diagnose']).toEqual(
    expect.arrayContaining(diagnosis.steps.map((step) => step.kind)),
  );
});

test('a snapshot leads to no rebuild of newer commands', () => {
  const cluster = healthyCluster();
  addNewerData(cluster, 'command');
  rmSync(cluster.at('v/n2/ra/malachi@malachi2'), { recursive: true });
  const { next } = jsonOf(cluster, 'diagnose v --metadata saved.json');
  expect(next.map(({ reason }) => reason)).toEqual([expect.stringMatching(/^Upgrade malachi/)]);
});

test('a corrupt configuration does not hide a newer file of its member', () => {
  const cluster = healthyCluster();
  const [segment] = addNewerData(cluster, 'Raft segment', ['n1']);
  writeFileSync(cluster.at(`${String(segment)}/../config`), '');
  const { stdout } = cluster.run('diagnose v');
  expect(stdout).toContain(String(segment));
  expect(stdout).not.toMatch(OFFER);
});

test('scrub reports the newer Raft state from which it takes the metadata', () => {
  const cluster = healthyCluster();
  addNewerData(cluster, 'command');
  const line = 'scrub --node malachi@malachi1=v/n1 --state scrub.state --metadata v/n1/ra';
  expect(jsonOf(cluster, line).errors).toMatchObject([{ code: 'ENEWER' }]);
  expect(cluster.run(line).status).toBe(1);
});

test('advice marks each write that inherits --ignore-format as a loss', () => {
  const cluster = healthyCluster();
  appendFileSync(cluster.at('v/n2/log/orders-r0-s0/00000000000000000000.log'), frames(24, 26));
  addNewerData(cluster, 'marker');
  const warning = 'DATA LOSS: with --ignore-format';
  expect(cluster.run('settle v --ignore-format').stdout).toContain(warning);
  expect(cluster.run('diagnose v --ignore-format --steps').stdout).toContain(warning);
  const { next } = jsonOf(cluster, 'diagnose v --ignore-format --plan-out plan.json');
  expect(next).toMatchObject([{ command: 'malachi apply plan.json v --apply', data_loss: true }]);
  expect(cluster.run('apply plan.json v').stdout).toContain(warning);
});

test('inspect verifies the frames beside a newer manifest', async () => {
  const cluster = healthyCluster();
  const [manifest] = addNewerData(cluster, 'manifest', ['n1']);
  const log = String(manifest).replace(/manifest$/, 'log');
  const errors = [{ code: 'ENEWER', path: cluster.at(String(manifest)), exitCode: 1 }];
  expect(await inspect(nodeDisk, [cluster.at(log)])).toMatchObject({
    files: [{ classification: 'clean', records: 22, manifest: { status: 'unchecked' } }],
    errors,
  });

  cluster.write(log, readFileSync(cluster.at(log)).fill(0xff, 100, 110));
  expect(await inspect(nodeDisk, [cluster.at(log)])).toMatchObject({
    files: [{ classification: 'rot' }],
    errors,
  });
});

test('the library and the report agree with the diagnosis', async () => {
  const cluster = healthyCluster();
  addNewerData(cluster, 'batch');
  const targets = [cluster.at('v')];
  expect(await diagnose({ targets })).toMatchObject({
    uncheckedSegments: [ACTIVE_SEGMENT],
    summary: { isHealthy: false },
    errors: cluster.hosts.map(() => ({ code: 'ENEWER' })),
  });
  expect(await planOverrun({ targets })).toMatchObject({ isDone: false });

  expect(cluster.run(`explain ${ACTIVE_SEGMENT} v`).stdout).toMatch(
    /malachi1 +\? +unknown +investigate/,
  );
  const { segments } = jsonOf(cluster, 'report v') as unknown as { segments: object[] };
  expect(segments).toContainEqual(
    expect.objectContaining({ segment: ACTIVE_SEGMENT, need: 'look' }),
  );
  expect(segments).toContainEqual(
    expect.objectContaining({ segment: SEALED_SEGMENT, need: 'nothing' }),
  );
});
