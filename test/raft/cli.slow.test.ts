import { cpSync, existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { stringify } from 'lossless-json';
import { describe, expect, test } from 'vitest';
import { readReport } from '../helpers/cli/report-file.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { cluster } from '../helpers/raft/cluster.js';
import { command, map, numbered, walFile } from '../helpers/raft/encoder.js';
import {
  HOLD,
  VOLUMES,
  findFile,
  flip,
  nodeName,
  range,
  register,
  seal,
} from '../helpers/raft/volumes.js';

const NODES = VOLUMES.map((volume) => `--node ${nodeName(volume)}=${volume}/log`).join(' ');
const RA_DIRS = VOLUMES.map((volume) => `--ra-dir ${volume}/ra`).join(' ');
const FIRST_LOG = 'n1/log/orders-r0-s0/00000000000000000000.log';

describe('metadata --ra-dir', () => {
  test.each([
    { name: 'killed', corrupted: [], status: 0, written: true, uncertain: [] },
    { name: 'tail', corrupted: [], status: 1, written: true, uncertain: ['orders-r0-s1'] },
    { name: 'clean', corrupted: ['n1'], status: 1, written: true, uncertain: [] },
    { name: 'clean', corrupted: VOLUMES, status: 1, written: false, uncertain: [] },
  ])(
    'exits $status for $name with corrupt members $corrupted',
    ({ name, corrupted, status, written, uncertain }) => {
      const { at, run, corrupt, contents } = cluster(name);
      corrupt(corrupted);
      const before = contents();
      const result = run(`metadata ${RA_DIRS} --out saved.json --json`);
      expect(result.status).toBe(status);
      expect(schemaViolations(result.stdout)).toEqual([]);
      expect(JSON.parse(result.stdout)).toMatchObject({
        written,
        uncertain_segments: uncertain,
        errors: corrupted.map(() => ({ code: 'ERAFT' })),
      });
      expect(existsSync(at('saved.json'))).toBe(written);
      expect(contents()).toEqual(before);
    },
  );

  test('exits 1 for a minority, which can lack entries without any sign of it', () => {
    const { run } = cluster('clean');
    const statusOf = (volumes: string[]) =>
      run(`metadata --out saved.json --ra-dir ${volumes.join(' --ra-dir ')}`).status;
    expect([statusOf(['n1']), statusOf(['n1', 'n2'])]).toEqual([1, 0]);
  });

  test('saves the topics that the nodes reported', () => {
    const { run, text } = cluster('resharded');
    run(`metadata ${RA_DIRS} --out saved.json`);
    expect(JSON.parse(text('saved.json'))).toMatchObject(
      JSON.parse(text('expected.json')) as object,
    );
  });

  test.each(['missing', 'n1/log', 'expected.json', 'n1/ra --topic missing'])(
    'exits 2 for --ra-dir %s',
    (args) => {
      expect(cluster('clean').run(`metadata --out saved.json --ra-dir ${args}`).status).toBe(2);
    },
  );
});

describe('choice of the metadata source', () => {
  test.each([
    'diagnose .',
    `diagnose ${NODES}`,
    `repair ${NODES}`,
    `settle ${NODES}`,
    `plan-overrun ${NODES}`,
  ])('%s finds the Raft state', (line) => {
    const { status, stderr } = cluster('clean').run(line);
    expect(stderr).toMatch(/Using the metadata in the Raft state (at|of) .*n1.*n2.*n3/s);
    expect(status).toBe(0);
  });

  test('resolves ra_dirs against the cluster file', () => {
    const { at, run } = cluster('clean');
    renameSync(at('n1/ra'), at('n1/moved'));
    writeFileSync(
      at('n1/cluster.json'),
      JSON.stringify({ nodes: { [nodeName('n1')]: 'log' }, ra_dirs: ['moved'] }),
    );
    expect(run('plan-overrun --cluster n1/cluster.json').stderr).toContain(
      'Raft state at n1/moved',
    );
    expect(run('metadata --cluster n1/cluster.json --out saved.json').stdout).toContain(
      'replayed from n1@127.0.0.1',
    );
  });

  test.each([
    ['metadata-old.json', /Raft state on disk is newer.*Using the file/s],
    [
      `metadata-old.json ${RA_DIRS}`,
      /Raft state on disk is newer.*Using the metadata in the Raft/s,
    ],
    [
      'expected.json --ra-dir n3/ra',
      /metadata file differs from the Raft state on disk, and appears to be newer.*Using the file/s,
    ],
    ['expected.json', /^$/],
  ])('compares --metadata %s with the Raft state', (args, note) => {
    expect(cluster('lagging').run(`plan-overrun ${NODES} --metadata ${args}`).stderr).toMatch(note);
  });

  test.each<[string, (volumes: ReturnType<typeof cluster>) => void]>([
    ['is corrupt', ({ corrupt }) => corrupt()],
    [
      'was cloned from another node',
      ({ at }) => cpSync(at('n1/ra/n1@127.0.0.1'), at('n2/ra/n2@127.0.0.1'), { recursive: true }),
    ],
    [
      'describes an impossible segment',
      ({ setLog }) => setLog(register(0, 2n ** 64n - 1n), seal(0, 9)),
    ],
  ])('--metadata FILE works if the sibling Raft state %s', (_, damage) => {
    const volumes = cluster('clean');
    damage(volumes);
    for (const name of ['plan-overrun', 'settle', 'repair']) {
      const { status, stderr } = volumes.run(`${name} ${NODES} --metadata expected.json`);
      expect(stderr).toContain('Cannot use the Raft state');
      expect(status).toBe(0);
    }
  });

  test('an unusable --ra-dir is an error unless a file is given too', () => {
    const { run, corrupt } = cluster('clean');
    corrupt();
    expect(run(`repair ${NODES} ${RA_DIRS}`).status).toBe(2);
    expect(run(`repair ${NODES} ${RA_DIRS} --metadata expected.json`).status).toBe(0);
  });
});

describe.each(['settle', 'repair', 'repair --fill-lost --segment orders-r0-s1'])('%s', (name) => {
  test.each(['', ' --ra-dir n1/ra', ' --metadata saved.json'])(
    'never acts on an overwritten seal%s',
    (source) => {
      const { run, corrupt, contents } = cluster('overwritten');
      run('metadata --ra-dir n1/ra --out saved.json');
      if (source === '') corrupt(['n2', 'n3']);
      const before = contents();
      for (const trust of ['', ' --trust-metadata orders-r0-s1']) {
        const { status, stderr } = run(`${name} ${NODES} --apply${source}${trust}`);
        expect(stderr).toMatch(/orders-r0-s1 .*Raft\sstate is uncertain/);
        expect(status).toBe(1);
        expect(contents()).toEqual(before);
      }
    },
  );
});

test('with all disks, repair extends the old leader to the committed seal', () => {
  const { run, text } = cluster('overwritten');
  const logs = () =>
    VOLUMES.map((volume) => text(`${volume}/log/orders-r0-s1/00000000000000000015.log`));
  const [, full] = logs();
  run(`settle ${NODES} --apply`);
  expect(run(`repair ${NODES} --apply`).status).toBe(0);
  expect(logs()).toEqual([full, full, full]);
});

test.each(['settle', 'repair'])('%s warns once about a legal hold, even with --quiet', (name) => {
  const { at, run, setLog } = cluster('tail');
  setLog(register(0, 0), seal(0, 15, 1099), register(1, 15), seal(1, 15, 1135), HOLD);
  flip(at(FIRST_LOG), 100);
  run(`metadata ${RA_DIRS} --out saved.json`);
  // Every replica exceeds the second seal.
  const flags = '--trust-metadata orders-r0-s1 --quiet';
  for (const source of [RA_DIRS, '--metadata saved.json'])
    expect(
      run(`${name} ${NODES} ${source} ${flags}`).stderr.match(/orders is under legal hold/g),
    ).toHaveLength(1);
});

test.each([
  [14, true],
  [15, false],
])('after a purge of %i of 15 records, a deleted copy is restored: %s', (offset, isRestored) => {
  const { at, run, setLog } = cluster('tail');
  setLog(
    register(0, 0),
    seal(0, 15, 1099),
    register(1, 15),
    command('set_range_starts', 'orders', map([range(), offset])),
  );
  rmSync(at('n1/log/orders-r0-s0'), { recursive: true });
  expect(run(`repair ${NODES} --apply`).status).toBe(0);
  expect(existsSync(at(FIRST_LOG))).toBe(isRestored);
});

test("no output contains another group's entries, whether intact or corrupt", () => {
  const { at, run, text } = cluster('clean');
  const secret = Buffer.from('password-hash-'.repeat(4));
  const user = command('put_user', 'admin', secret.toString());
  for (const volume of VOLUMES)
    writeFileSync(
      at(`${volume}/ra/${nodeName(volume)}/0000000000000002.wal`),
      walFile('USERS', numbered([user, user])),
    );
  flip(findFile(at('n1'), '2.wal'), 80);
  const output = [
    `metadata ${RA_DIRS} --out saved.json`,
    'diagnose .',
    `repair ${NODES}`,
    `report ${NODES} --out report.html`,
  ]
    .flatMap((line) => [run(line), run(`${line} --json`)])
    .map(({ stdout, stderr }) => stdout + stderr)
    .concat(text('saved.json'), String(stringify(readReport(text('report.html')))))
    .join();
  expect(output).toContain('2.wal');
  expect(output).not.toContain('put_user');
  for (const encoding of ['latin1', 'hex', 'base64'] as const)
    expect(output).not.toContain(secret.toString(encoding, 0, 12));
});
