import { existsSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { sealedJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { contentState } from '../../helpers/disk/tree-state.js';
import { malachiAsync } from '../../helpers/network/beside.js';
import { PASSWORD, USER, startFakeNode } from '../../helpers/network/played-node.js';
import { cluster } from '../../helpers/raft/cluster.js';
import { VOLUMES, findFile, flip, nodeName } from '../../helpers/raft/volumes.js';
import { SKIP_SSH_OPTIONS, volumes } from '../../helpers/remote/ssh-volumes.js';

const raDirs = (names: readonly string[]) => names.flatMap((name) => ['--ra-dir', `copy/${name}`]);

function site() {
  const base = volumes();
  const out = join(base.cwd, 'out.json');
  const save = (...words: string[]) => base.run('metadata', ...words, '--out', 'out.json');
  /** Everything that must not depend on how the state was reached. Starts without a file. */
  const outcome = (...words: string[]) => {
    rmSync(out, { force: true });
    const { status, stdout, stderr } = save(...words, '--json');
    const file = existsSync(out) ? readFileSync(out, 'utf8') : '';
    const neutral = (text: string) =>
      text
        .replaceAll(/"taken_at": ?\d+|"ra_dirs": \[[^\]]*\]/g, '')
        .replaceAll(/(n\d|host):\/\S*?\/copy/g, 'copy');
    expect(schemaViolations(stdout)).toEqual([]);
    return { status, json: neutral(stdout), stderr: neutral(stderr), file: neutral(file) };
  };
  return { ...base, out, save, outcome };
}

type At = (path: string) => string;

test.each([
  ['all nodes', VOLUMES, 0, () => undefined],
  ['a minority', ['n2'], 1, () => undefined],
  ['a volume without Raft state', VOLUMES, 0, (at: At) => rmSync(at('n3/ra'), { recursive: true })],
  ['a lost log directory', VOLUMES, 0, (at: At) => rmSync(at('n3/log'), { recursive: true })],
  ['a corrupt member', VOLUMES, 1, (at: At) => flip(findFile(at('n1'), '.wal'), 500)],
])('local and remote targets give the result of --ra-dir for %s', (_, names, status, damage) => {
  const { at, outcome } = site();
  damage(at);
  const before = contentState(at('.'));
  const expected = outcome(...raDirs(names));
  expect(expected).toMatchObject({ status, file: expect.stringContaining('"orders"') as unknown });
  expect(outcome(...names.map((name) => `copy/${name}`))).toEqual(expected);
  expect(outcome(...names.map((name) => `${name}:copy/${name}`))).toEqual(expected);
  expect(contentState(at('.'))).toEqual(before);
});

test('reads every form of target, also beside --ra-dir', () => {
  const { outcome } = site();
  const expected = outcome(...raDirs(VOLUMES));
  for (const line of [
    'copy',
    'host:copy',
    'host:copy host:copy/n1',
    'copy/n1/log n2:copy/n2/log n3:copy/n3/ra',
    'copy/n1/ra --ra-dir copy/n2/ra n3:copy/n3',
  ]) {
    const { status, file } = outcome(...line.split(' '));
    expect({ status, file }, line).toEqual({ status: 0, file: expected.file });
  }
});

test('passes --sudo and --remote-program to the hosts', () => {
  const { cwd, script, save } = site();
  script('sudo', 'echo "$*" >>sudo.log; shift; exec "$@"');
  script('kit', 'exec malachi "$@"');
  expect(save('host:copy', '--sudo', '--remote-program', 'kit').status).toBe(0);
  expect(readFileSync(join(cwd, 'sudo.log'), 'utf8')).toContain('-n kit agent');
});

test('saves the state of the hosts that answer, and exits 3', () => {
  const { script, outcome, save, out } = site();
  const { file } = outcome(...raDirs(['n1', 'n2']));
  script('ssh', `${SKIP_SSH_OPTIONS}\n[ "$1" = down ] && exit 255\nshift\nexec sh -c "$*"`);
  const json = expect.stringContaining('"code": "EHOST"') as unknown;
  expect(outcome('copy/n1', 'n2:copy/n2', 'down:/data')).toMatchObject({ status: 3, file, json });
  const good = readFileSync(out, 'utf8');
  for (const targets of [['copy/n1', 'down:/data'], ['down:/data']]) {
    expect(save(...targets).status).toBe(3);
    expect(readFileSync(out, 'utf8')).toBe(good);
  }
});

test.each(['copy/n1', 'n1:copy/n1', '--ra-dir=copy/n1/ra'])(
  'the minority %s does not replace the snapshot of a majority',
  (source) => {
    const { save, out, run } = site();
    save('copy');
    const good = readFileSync(out, 'utf8');
    const { status, stdout, stderr } = save(source);
    expect(status).toBe(1);
    expect(stdout).toMatch(/^Not written: out\.json\./);
    expect(stderr).toContain('choose another name for --out');
    expect(readFileSync(out, 'utf8')).toBe(good);
    expect(run('metadata', source, '--out', 'other.json').stdout).toMatch(/^Written: other/);
  },
);

test('backs up a snapshot that has a seal which the new one lacks', () => {
  const { run, at, text } = cluster('clean');
  run('metadata . --out saved.json');
  const sealed = text('saved.json').replaceAll(
    /"state":"active"(.*?)"length":null,"byte_size":null/g,
    '"state":"sealed"$1"length":1,"byte_size":50',
  );
  writeFileSync(at('saved.json'), sealed);
  expect(run('metadata . --out saved.json').stdout).toContain('Backed up the previous file');
  const backups = readdirSync(at('.')).filter((name) => name.startsWith('saved.json.'));
  expect(backups.map(text)).toEqual([sealed]);
});

test.each([
  ['copy --out copy/n1/ra/out.json', 4, 'refused, it is inside'],
  ['copy --out copy/n1/log/out.json', 4, 'refused, it is inside'],
  ['copy --out -', 2, '--out: expected a file'],
  ['copy --topic missing --out out.json', 2, 'expected a topic in the Raft state'],
  ['copy --every 1m --out out.json', 2, '--every: requires --url'],
  ['copy --url nowhere --out out.json', 2, '--url: cannot be combined with a target'],
  ['bin --out out.json', 2, 'bin: expected a Raft group that stores topics'],
  ['--out out.json', 2, 'expected a target, --ra-dir DIR or --url URL'],
])('metadata %s exits %i and writes nothing', (line, status, message) => {
  const { run, cwd } = site();
  const before = contentState(cwd);
  const stderr = expect.stringContaining(message) as unknown;
  expect(run('metadata', ...line.split(' '))).toMatchObject({ status, stderr });
  expect(contentState(cwd)).toEqual(before);
});

test('reads the nodes of a cluster file, unless the command line or ra_dirs names the state', () => {
  const { at, cwd, save } = site();
  renameSync(at('n3/ra'), join(cwd, 'elsewhere'));
  const nodes = Object.fromEntries(VOLUMES.map((name) => [nodeName(name), at(`${name}/log`)]));
  const hosts = { [nodeName('n3')]: { ssh: 'n3', ra_dir: join(cwd, 'elsewhere') } };
  const intactOf = (file: object, ...words: string[]) => {
    writeFileSync(join(cwd, 'c.json'), JSON.stringify({ nodes, hosts, ...file }));
    const { stdout } = save('--cluster', 'c.json', '--json', ...words);
    return (JSON.parse(stdout) as { groups: { intact: string[] }[] }).groups[0]?.intact;
  };
  expect(intactOf({})).toEqual(VOLUMES.map(nodeName));
  expect(intactOf({}, ...raDirs(['n2']))).toEqual([nodeName('n2')]);
  expect(intactOf({ ra_dirs: 'copy/n1/ra' })).toEqual([nodeName('n1')]);
  expect(intactOf({ ra_dirs: 'copy/n1/ra' }, 'copy/n2')).toEqual([nodeName('n2')]);
});

test('--url ignores the nodes of MALACHI_CLUSTER', async () => {
  const cwd = tempDirectory();
  const node = await startFakeNode([topicJson('events', [sealedJson(0)])]);
  writeFileSync(join(cwd, 'c.json'), JSON.stringify({ nodes: { 'malachi@n1': 'log' } }));
  writeFileSync(join(cwd, 'password'), PASSWORD, { mode: 0o600 });
  const login = ['--user', USER, '--password-file', 'password'];
  const words = ['metadata', '--url', node.url, ...login, '--out', 'out.json'];
  const environment = { MALACHI_CLUSTER: 'c.json' };
  expect(await malachiAsync(words, { cwd, environment })).toMatchObject({ status: 0, stderr: '' });
});

test('a current snapshot of one topic is not called older than the Raft state', () => {
  const { run, text } = cluster('resharded');
  const [first] = (JSON.parse(text('expected.json')) as { topics: { name: string }[] }).topics;
  expect(run(`metadata . --topic ${first?.name} --out one.json`).status).toBe(0);
  const { stderr } = run('plan-overrun . --metadata one.json');
  expect(stderr).toMatch(/^The metadata file omits .* but otherwise matches the Raft state/);
  expect(stderr).not.toContain('newer');
});
