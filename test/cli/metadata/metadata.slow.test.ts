import { chmodSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { threeNodes } from '../../helpers/cli/diagnosing.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { activeJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { tempCopy, tempDirectory } from '../../helpers/disk/temp.js';
import { malachiAsync, start } from '../../helpers/network/beside.js';
import { PASSWORD, startFakeNode, USER, type FakeNode } from '../../helpers/network/played-node.js';

const events = topicJson('events', [activeJson(0)]);

/** Fetches metadata.json and asserts that no secret is printed or stored. */
async function fetchMetadata(node: FakeNode, cwd: string, ...more: string[]) {
  writeFileSync(join(cwd, 'password'), `${PASSWORD}\n`, { mode: 0o600 });
  const login = ['--user', USER, '--password-file', 'password'];
  const args = ['metadata', '--url', node.url, ...login, '--out', 'metadata.json', ...more];
  const ran = await malachiAsync(args, { cwd });
  const written = readdirSync(cwd)
    .filter((name) => name.startsWith('metadata.json'))
    .map((name) => readFileSync(join(cwd, name), 'utf8'));
  for (const text of [ran.stdout, ran.stderr, ...written]) {
    expect(text).not.toContain(PASSWORD);
    expect(text).not.toContain('t0k3n');
  }
  return ran;
}

test('fetched metadata produces the same diagnosis as the original', async () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  const path = join(cwd, 'metadata.json');
  const { topics } = JSON.parse(readFileSync(path, 'utf8')) as {
    topics: Record<string, unknown>[];
  };
  const answer = (): unknown => {
    const args = ['diagnose', '--json', ...threeNodes, '--metadata', 'metadata.json'];
    return { ...parseResult<object>(malachi(args, { cwd }).stdout), taken_at: 0 };
  };
  const before = answer();
  const node = await startFakeNode(topics);
  const { status, stdout, stderr } = await fetchMetadata(node, cwd);
  expect([status, stderr]).toEqual([0, '']);
  expect(stdout).toMatch(
    /^Written: metadata.json, 1 topic with 8 segments.\n\nFetched from \S+ at \d{4}-.*Z\.\n/,
  );
  expect(stdout).toContain('data shards');
  expect(Object.keys(JSON.parse(readFileSync(path, 'utf8')) as object)).toEqual(['topics']);
  expect(answer()).toEqual(before);
});

test('replaces the file only if every topic was fetched', async () => {
  const cwd = tempDirectory();
  const node = await startFakeNode([events]);
  await fetchMetadata(node, cwd);
  const complete = readFileSync(join(cwd, 'metadata.json'), 'utf8');
  node.topics.set('broken', '{"name":"broken"}');
  const part = await fetchMetadata(node, cwd);
  expect(part.status).toBe(1);
  expect(part.stderr).toMatch(/^malachi: .*name=broken: \/ranges: expected an array of ranges/);
  expect(part.stdout).toMatch(/^Not written: metadata.json. Only 1 topic with 1 segment could be/);
  expect(part.stdout).toMatch(/^ {2}malachi metadata .* --topic events$/m);
  node.topics.clear();
  const none = await fetchMetadata(node, cwd, '--json');
  expect([none.status, schemaViolations(none.stdout)]).toEqual([1, []]);
  expect(none.stderr).toContain('the node lists no topic');
  expect(readFileSync(join(cwd, 'metadata.json'), 'utf8')).toBe(complete);
  expect(readdirSync(cwd).sort()).toEqual(['metadata.json', 'password']);
});

test('backs up the old file if the new metadata lacks topics or segments', async () => {
  const cwd = tempDirectory();
  const node = await startFakeNode([events, topicJson('orders', [activeJson(4)])]);
  await fetchMetadata(node, cwd);
  await fetchMetadata(node, cwd);
  expect(readdirSync(cwd)).toHaveLength(2);
  const before = readFileSync(join(cwd, 'metadata.json'), 'utf8');
  // The control plane lost its state, or this node is far behind.
  node.topics.set('orders', topicJson('orders', [activeJson(3)]));
  node.topics.delete('events');
  const { status, stdout } = await fetchMetadata(node, cwd, '--json');
  expect([status, schemaViolations(stdout)]).toEqual([0, []]);
  const { kept_aside: kept } = parseResult<{ kept_aside: { path: string; topics: string[] } }>(
    stdout,
  );
  expect(kept.topics).toEqual(['events', 'orders']);
  expect(readFileSync(kept.path, 'utf8')).toBe(before);
});

test('rejects a wrong password, output in a log directory and invalid options', async () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  const node = await startFakeNode([events]);
  const url = ['--url', node.url];
  const refused = await malachiAsync(
    ['metadata', ...url, '--user', USER, '--password-file', '-', '--out', 'm.json'],
    { cwd, input: 'Mandarin\n' },
  );
  expect([refused.status, refused.stdout]).toEqual([2, '']);
  expect(refused.stderr).toMatch(
    /^malachi: \S+\/token: the login was refused\. Check the user name and password\. [^\n]*\n$/,
  );
  expect(refused.stderr).not.toContain('Mandarin');
  expect(node.requests).toEqual(['GET /ready', 'POST /token']);
  const wrong: [number, string[]][] = [
    [4, ['--out', 'n1/metadata.json']],
    [2, ['--out', 'nowhere/at/all.json']],
    [2, ['--out', 'm.json', '--user', 'kit']],
    [2, ['--out', 'm.json', '--password-file', 'cluster.json']],
    [2, ['--out', 'm.json', '--user', 'kit', '--password-file', 'nowhere']],
    [2, ['--out', 'm.json', '--every', 'often']],
  ];
  for (const [status, args] of wrong) {
    const ran = await malachiAsync(['metadata', ...url, ...args], { cwd });
    expect([ran.status, ran.stdout], args.join(' ')).toEqual([status, '']);
    expect(ran.stderr.split('\n'), ran.stderr).toHaveLength(2);
  }
  expect(node.requests).toHaveLength(2);
});

test('rejects a secret on the command line without echoing it', async () => {
  const node = await startFakeNode([events]);
  const url = ['--url', node.url];
  const lines = [
    ['--url', node.url.replace('//', '//kit:Clementine@')],
    ['--url', 'kit:Clementine@127.0.0.1'],
    ['--url', `${node.url}/?token=Clementine`],
    ['--password', 'Clementine'],
    [...url, '--token=Clementine'],
    [...url, '--passwort=Clementine'],
  ];
  for (const line of lines) {
    const args = ['metadata', '--out', 'm.json', ...line];
    const { status, stderr } = await malachiAsync(args, { cwd: tempDirectory() });
    expect([status, stderr.split('\n').length], stderr).toEqual([2, 2]);
    expect(stderr).not.toContain('Clementine');
  }
  expect(node.requests).toEqual([]);
});

test('warns about a world-readable password file', async () => {
  const cwd = tempDirectory();
  const node = await startFakeNode([events]);
  writeFileSync(join(cwd, 'open'), PASSWORD);
  chmodSync(join(cwd, 'open'), 0o644);
  const args = ['--url', node.url, '--user', USER, '--password-file', 'open', '--out', 'm.json'];
  const { status, stderr } = await malachiAsync(['metadata', ...args], { cwd });
  expect([status, stderr]).toEqual([
    0,
    'open: readable by all users of this host. Run: chmod go= open\n',
  ]);
});

test('--every retries after a rejected first login and after a transient error', async () => {
  const cwd = tempDirectory();
  writeFileSync(join(cwd, 'password'), PASSWORD, { mode: 0o600 });
  const node = await startFakeNode([events]);
  const login = ['--user', USER, '--password-file', 'password'];
  const args = ['metadata', '--url', node.url, ...login, '--out', 'm.json', '--every', '1s'];
  const until = async (condition: () => boolean): Promise<void> => {
    while (!condition()) await new Promise((resolve) => setTimeout(resolve, 20));
  };
  node.interfere = (path, answer) => {
    if (path !== '/token' || node.count('POST /token') > 1) return false;
    node.refuse(answer, 401, 'auth.invalid_credentials');
    return true;
  };
  const running = start(args, { cwd });
  await until(() => existsSync(join(cwd, 'm.json')));
  // Fail one refresh with an unexpected status.
  let isBroken = true;
  node.interfere = (path, answer) => {
    if (!isBroken || path !== '/metrics') return false;
    isBroken = false;
    node.refuse(answer, 418, 'http.teapot');
    return true;
  };
  node.topics.set('later', topicJson('later', [activeJson(0)]));
  await until(() => readFileSync(join(cwd, 'm.json'), 'utf8').includes('"later"'));
  running.stop('SIGTERM');
  const ended = await running.ended;
  expect(ended.status).toBe(143);
  expect(ended.stderr).toMatch(
    /^malachi: \S+\/token: the login was refused.*\nmalachi: \S+\/metrics: expected a node's dashboard, found status 418/,
  );
});
