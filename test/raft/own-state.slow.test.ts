/* The nodes boot from their own Raft state, whatever supplies the metadata of a diagnosis. */
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { afterAll, describe, expect, test } from 'vitest';
import { Console } from '../helpers/advice/console.js';
import { followNext } from '../helpers/advice/follow.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { contentState } from '../helpers/disk/tree-state.js';
import { cluster } from '../helpers/raft/cluster.js';
import { command, noop, numbered, tuple } from '../helpers/raft/encoder.js';
import {
  CREATE,
  VOLUMES,
  nodeName,
  range,
  register,
  replicas,
  seal,
  segment,
  writeMember,
} from '../helpers/raft/volumes.js';

const HISTORY = [noop(12), CREATE, register(0, 0), seal(0, 15, 1099), register(1, 15)];
const upTo = (entries: number): Buffer[] => HISTORY.slice(0, entries);
const everywhere = (log: Buffer[]): Buffer[][] => VOLUMES.map(() => log);

const LOCAL = VOLUMES.join(' ');
const REMOTE = VOLUMES.map((volume) => `${volume}:${volume}`).join(' ');
const FILE = '--metadata saved.json';
const COPY = VOLUMES.map((volume) => `--ra-dir saved/${nodeName(volume)}`).join(' ');

const shell = new Console();
afterAll(() => shell.close());

/** Saves one history as `saved.json` and `saved/`, and gives the nodes others. */
function volumes(saved: Buffer[], own: Buffer[][]) {
  const base = cluster('tail');
  const { at, run } = base;
  const install = (volume: string, log: Buffer[], directory: string, applied: number): void =>
    cpSync(
      writeMember(volume, numbered(log), { applied }),
      at(`${directory}/${nodeName(volume)}`),
      { recursive: true },
    );
  for (const [index, volume] of VOLUMES.entries()) {
    install(volume, saved, 'saved', saved.length);
    rmSync(at(`${volume}/ra`), { recursive: true });
    install(volume, own[index] ?? [], `${volume}/ra`, 1);
  }
  expect(run(`metadata ${COPY} --out saved.json`).status).toBe(0);
  return {
    ...base,
    logs: () => VOLUMES.map((volume) => contentState(at(`${volume}/log/orders-r0-s1`))),
    json: (line: string): unknown => {
      const { stdout } = shell.run(`malachi ${line} --json`, at('.'));
      expect(schemaViolations(stdout)).toEqual([]);
      return JSON.parse(stdout);
    },
    follow: (args: string) => followNext(shell, at('.'), `malachi diagnose ${args}`, false),
  };
}

const HEALTHY = { start_order: 'together', summary: { segments: 2, is_healthy: true } };
const ROUTES = [
  `${LOCAL} ${FILE}`,
  `${LOCAL} ${FILE} --quick`,
  `${LOCAL} ${FILE} --plan-out plan.json`,
  `${LOCAL} ${COPY}`,
  `${REMOTE} ${FILE}`,
];

test('a start is allowed if the nodes have the supplied metadata', () => {
  const { json } = volumes(HISTORY, everywhere(HISTORY));
  for (const route of ROUTES) expect(json(`diagnose ${route}`), route).toMatchObject(HEALTHY);
});

describe.each([
  ['only a minority stores a registration', [HISTORY, upTo(4), upTo(4)], '--rebuild-raft'],
  ['no node stores a registration', everywhere(upTo(4)), '--salvage-raft'],
  ['no node stores the topic', everywhere(upTo(1)), '--salvage-raft'],
])('if %s', (_, own, flag) => {
  test('every kind of diagnosis forbids a start', () => {
    const { json } = volumes(HISTORY, own);
    for (const route of ROUTES)
      expect(json(`diagnose ${route}`), route).toMatchObject({
        start_order: 'forbidden',
        summary: { is_healthy: false },
        next: [{ command: expect.stringContaining(flag) as string }],
      });
  });

  test('the next commands make the nodes list every segment', () => {
    const { json, follow, logs } = volumes(HISTORY, own);
    const before = logs();
    const journey = follow(`${LOCAL} ${FILE}`);
    expect(journey).toMatchObject({ faults: [], deadEnd: null, commands: { length: 3 } });
    expect(json(`diagnose ${LOCAL}`)).toMatchObject(HEALTHY);
    expect(logs()).toEqual(before);
  });
});

test.each([LOCAL, REMOTE])('apply on %s forbids a start after an old ra/ was restored', (nodes) => {
  const { at, json, follow, setLog } = volumes(HISTORY, everywhere(HISTORY));
  rmSync(at('n2/log/orders-r0-s0'), { recursive: true });
  json(`diagnose ${nodes} ${FILE} --plan-out plan.json`);
  setLog(register(0, 0), seal(0, 15, 1099));
  expect(json(`apply plan.json ${nodes} --apply --yes`)).toMatchObject({
    applied: true,
    diagnosis: { start_order: 'forbidden' },
  });
  expect(follow(`${nodes} ${FILE}`)).toMatchObject({ faults: [], deadEnd: null });
});

test('a single lagging member does not speak for nodes whose state was not found', () => {
  const { at, json } = volumes(HISTORY, everywhere(upTo(4)));
  for (const volume of ['n2', 'n3']) rmSync(at(`${volume}/ra`), { recursive: true });
  const nodes = VOLUMES.map((volume) => `--node ${nodeName(volume)}=${volume}/log`).join(' ');
  expect(JSON.stringify(json(`diagnose ${nodes} ${FILE}`))).not.toContain('not_in_raft_state');
});

test('a segment that expired after the file was saved does not forbid a start', () => {
  const { json } = volumes(
    HISTORY,
    everywhere([...HISTORY, command('delete_segment', segment(0))]),
  );
  for (const route of ROUTES) expect(json(`diagnose ${route}`), route).toMatchObject(HEALTHY);
});

test.each([`${REMOTE} ${FILE}`, `${LOCAL} ${COPY}`])(
  'diagnose %s omits stale metadata, instead of offering a salvage',
  (route) => {
    const { follow } = volumes(upTo(3), everywhere(HISTORY));
    expect(follow(route)).toMatchObject({
      acceptedLoss: false,
      commands: [expect.anything(), expect.not.stringMatching(/--metadata|--ra-dir/)],
    });
  },
);

test('a segment that the nodes assign to other replicas is diagnosed with their state', () => {
  const moved = (volume: string) => command('set_segment_replicas', segment(0), replicas([volume]));
  const { at, json, follow, run, text } = volumes(
    [...HISTORY, moved('n1'), moved('n2')],
    everywhere([...HISTORY, moved('n1')]),
  );
  // The file was saved after the seal, which is dated 2030.
  writeFileSync(
    at('saved.json'),
    text('saved.json').replace(/("taken_at": ?)\d+/, '$12000000000000'),
  );
  for (const volume of ['n1', 'n3']) rmSync(at(`${volume}/log/orders-r0-s0`), { recursive: true });
  expect(json(`diagnose ${LOCAL} ${FILE}`)).toMatchObject({
    steps: [{ omit_metadata: true }, { kind: 'diagnose' }],
  });
  expect(follow(`${LOCAL} ${FILE}`).acceptedLoss).toBe(false);
  expect(run('inspect n1/log/orders-r0-s0').status).toBe(0);
  expect(json(`diagnose ${LOCAL}`)).toMatchObject(HEALTHY);
});

describe('a file with another seal', () => {
  const SHORTER = [...upTo(3), seal(0, 14, 1025), register(1, 15)];

  test.each([
    [`settle ${LOCAL} ${FILE} --apply`, 4],
    [`settle ${REMOTE} ${FILE} --apply`, 4],
    [`repair ${LOCAL} ${FILE} --apply`, 1],
  ])('makes %s leave the records that the nodes list', (line, exitCode) => {
    const { at } = volumes(SHORTER, everywhere(HISTORY));
    const before = VOLUMES.map((volume) => contentState(at(`${volume}/log/orders-r0-s0`)));
    const { status, stdout, stderr } = shell.runAny(`malachi ${line}`, at('.'));
    expect((stdout + stderr).replace(/\s+/g, ' ')).toContain(
      "seals it at offset 14, but the nodes' Raft state at 15",
    );
    expect(status).toBe(exitCode);
    expect(VOLUMES.map((volume) => contentState(at(`${volume}/log/orders-r0-s0`)))).toEqual(before);
  });

  test('is omitted by the next command, and a plan with it changes nothing', () => {
    const { json, follow } = volumes(SHORTER, everywhere(HISTORY));
    const { next } = json(`diagnose ${REMOTE} ${FILE} --plan-out plan.json`) as { next: unknown };
    expect(next).toMatchObject([{ command: `malachi diagnose ${REMOTE} --plan-out plan.json` }]);
    expect(follow(`${REMOTE} --plan-out plan.json`)).toMatchObject({
      deadEnd: null,
      commands: { length: 1 },
    });
  });
});

test('copies that agree are not healthy if the nodes have sealed them at another offset', () => {
  const { json } = volumes(HISTORY, everywhere([...HISTORY, seal(1, 21, 2000)]));
  for (const route of ROUTES)
    expect(json(`diagnose ${route}`), route).toMatchObject({
      summary: { is_healthy: false },
      steps: [{ kind: 'retake' }, { kind: 'diagnose' }],
    });
});

test('a member without replicas is checked too', () => {
  const onTwo = (seq: number) =>
    command('set_segment_replicas', segment(seq), replicas(['n1', 'n2']));
  const history = [...HISTORY, onTwo(0), onTwo(1)];
  const { at, json, follow } = volumes(history, everywhere(history));
  for (const name of ['orders-r0-s0', 'orders-r0-s1'])
    rmSync(at(`n3/log/${name}`), { recursive: true });
  expect(json(`diagnose . ${FILE}`)).toMatchObject(HEALTHY);
  for (const name of ['log', 'ra']) rmSync(at(`n3/${name}`), { recursive: true });
  expect(json(`diagnose . ${FILE}`)).toMatchObject({
    steps: [{ layout: 'no_log_directory', nodes: [nodeName('n3')] }, { kind: 'diagnose' }],
  });
  expect(follow(`. ${FILE}`)).toMatchObject({ faults: [], deadEnd: null });
});

test('expired segments of a retired range need no running node', () => {
  const expire = (seq: number) => command('delete_segment', segment(seq));
  const later = command('register_segment', range(2), tuple(range(2), 0), replicas(), 0);
  const history = [
    ...HISTORY,
    seal(1, 20),
    command('split_range', range()),
    later,
    expire(0),
    expire(1),
  ];
  const { json } = volumes(history, everywhere(history));
  expect(json(`diagnose ${LOCAL} ${FILE}`)).toMatchObject({
    leftovers: ['orders-r0-s0', 'orders-r0-s1'],
    summary: { is_healthy: true },
  });
});

test('a stale file does not hide the loss of a later segment', () => {
  const { at, json, run } = volumes(upTo(4), everywhere([...HISTORY, seal(1, 20)]));
  for (const volume of VOLUMES) rmSync(at(`${volume}/log/orders-r0-s1`), { recursive: true });
  for (const route of ROUTES)
    expect(json(`diagnose ${route}`), route).toMatchObject({
      steps: [{ kind: 'retake' }, { kind: 'diagnose' }],
    });
  run(`metadata ${VOLUMES.map((volume) => `--ra-dir ${volume}/ra`).join(' ')} --out saved.json`);
  expect(json(`diagnose ${LOCAL} ${FILE}`)).toMatchObject({ summary: { lost_records: 20 } });
});

test('a stale file does not hide an active segment without files', () => {
  const { at, json } = volumes(upTo(4), everywhere(HISTORY));
  for (const volume of VOLUMES) rmSync(at(`${volume}/log/orders-r0-s1`), { recursive: true });
  for (const route of ROUTES)
    expect(json(`diagnose ${route}`), route).toMatchObject({
      active_without_files: [{ segment: 'orders-r0-s1' }],
    });
});

test('settle does not truncate a segment that is active on the nodes', () => {
  const { contents, run } = volumes([...HISTORY, seal(1, 19, 1000)], everywhere(HISTORY));
  const before = contents();
  expect(run(`settle ${LOCAL} ${FILE} --apply`).status).toBe(4);
  expect(contents()).toEqual(before);
});

test('segments that are lost on every node need no running node, even with a current file', () => {
  const { at, follow, json } = volumes(HISTORY, everywhere(HISTORY));
  for (const volume of VOLUMES) rmSync(at(`${volume}/log/orders-r0-s0`), { recursive: true });
  const { summary } = json(`diagnose ${LOCAL}`) as { summary: object };
  expect(json(`diagnose ${LOCAL} ${FILE}`)).toMatchObject({ summary });
  const { commands } = follow(`${LOCAL} ${FILE}`);
  expect(commands[1]).toBe(`malachi diagnose ${LOCAL} ${FILE} --plan-out plan.json`);
  expect(commands.join()).not.toContain('--url');
});

test('a report says that the Raft state was not checked', () => {
  const { at, run } = volumes(HISTORY, everywhere(HISTORY));
  for (const volume of VOLUMES) rmSync(at(`${volume}/ra`), { recursive: true });
  const { stdout } = run(`report ${LOCAL} ${FILE} --format markdown --out -`);
  expect(stdout).toContain(
    'The Raft state was not checked. If the nodes are stopped and have that state',
  );
});

describe('supplied Raft directories', () => {
  test.each([LOCAL, REMOTE])('do not replace a lost one on %s if they are a backup', (nodes) => {
    const { at, json } = volumes(HISTORY, everywhere(HISTORY));
    rmSync(at('n3/ra'), { recursive: true });
    expect(json(`diagnose ${nodes} ${COPY}`)).toMatchObject({
      start_order: 'staged',
      raft_nodes: [{ state: 'intact' }, { state: 'intact' }, { state: 'missing' }],
    });
  });

  test.each([LOCAL, REMOTE])('are a stated assumption if %s have none', (nodes) => {
    const { at } = volumes(HISTORY, everywhere(HISTORY));
    const page = () =>
      shell.run(`malachi diagnose ${nodes} ${COPY}`, at('.')).stdout.replace(/\s+/g, ' ');
    const assumption = `copy each node's directory, such as saved/${nodeName('n1')}, into ra/ on its volume`;
    for (const volume of VOLUMES) rmSync(at(`${volume}/ra`), { recursive: true });
    expect(page()).toContain(assumption);
    for (const volume of VOLUMES)
      cpSync(at(`saved/${nodeName(volume)}`), at(`${volume}/ra/${nodeName(volume)}`), {
        recursive: true,
      });
    expect(page()).toMatch(/^Healthy(?!.*assumes)/);
  });

  test('are not assumed for a volume that has only lost its log directory', () => {
    const { at, run } = volumes(HISTORY, everywhere(HISTORY));
    rmSync(at('n3/log'), { recursive: true });
    expect(run(`diagnose ${LOCAL}`).stdout).toMatch(/^(?!.*assumes).*has no log\s+directory/s);
  });
});

describe('a cluster file', () => {
  const nodes = Object.fromEntries(VOLUMES.map((volume) => [nodeName(volume), `${volume}/log`]));

  test('with a metadata file does not prevent the salvage', () => {
    const { at, json, follow } = volumes(HISTORY, everywhere(upTo(4)));
    writeFileSync(at('c.json'), JSON.stringify({ nodes, metadata: ['saved.json'] }));
    expect(follow('--cluster c.json')).toMatchObject({ faults: [], deadEnd: null });
    expect(json(`diagnose ${LOCAL}`)).toMatchObject(HEALTHY);
  });

  test('is named if its metadata is stale', () => {
    const { at, json } = volumes(upTo(3), everywhere(HISTORY));
    writeFileSync(at('c.json'), JSON.stringify({ nodes, ra_dirs: ['saved'] }));
    expect(json('diagnose --cluster c.json')).toMatchObject({
      steps: [{ omit_metadata: true, cluster_file: 'c.json' }, { kind: 'diagnose' }],
    });
  });

  test('must not name Raft directories for a salvage', () => {
    const { at, json } = volumes(HISTORY, everywhere(upTo(4)));
    const line = 'diagnose --cluster c.json --plan-out plan.json --salvage-raft';
    writeFileSync(at('c.json'), JSON.stringify({ nodes, ra_dirs: ['saved'] }));
    const reason = expect.stringMatching(/First remove "ra_dirs" from c.json.$/) as string;
    expect(json('diagnose --cluster c.json')).toMatchObject({
      next: [{ command: `malachi ${line}`, reason }],
    });
    expect(shell.run(`malachi ${line}`, at('.')).stderr).toContain('c.json: "ra_dirs" cannot be');
    writeFileSync(at('c.json'), JSON.stringify({ nodes }));
    expect(json(line)).toMatchObject({
      next: [{ command: expect.stringContaining(' apply ') as string }],
    });
  });
});
