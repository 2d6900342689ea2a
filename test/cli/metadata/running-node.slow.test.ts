import { readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { suggestedCommands } from '../../helpers/cli/shell.js';
import { unpackArchive } from '../../helpers/disk/packed-volumes.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { malachiAsync } from '../../helpers/network/beside.js';
import { API_TOKEN, PASSWORD, startFakeNode, USER } from '../../helpers/network/played-node.js';
import { CERTIFICATE_FILE, NODE_API, recordedJson } from '../../helpers/network/recordings.js';
import { CurrentCluster } from '../../helpers/raft/current-cluster.js';

const purged = recordedJson('0.30.0', 'topic-purged');
const TRUST = { NODE_EXTRA_CA_CERTS: CERTIFICATE_FILE };

function site() {
  const cwd = tempDirectory();
  writeFileSync(join(cwd, 'token'), API_TOKEN, { mode: 0o600 });
  writeFileSync(join(cwd, 'password'), PASSWORD, { mode: 0o600 });
  const run = (line: string, environment = {}) =>
    malachiAsync(line.split(' ').slice(1), { cwd, environment });
  const fetch = (url: string, more = '', environment = {}) =>
    run(`malachi metadata --url ${url} --token-file token --out m.json${more}`, environment);
  return { cwd, run, fetch };
}

test('the advice leads from a printed command to a snapshot of a node with TLS', async () => {
  const { run } = site();
  const node = await startFakeNode([purged]);
  const printed = `malachi metadata --url ${node.url} --out m.json`;
  node.hasTls = true;

  const untrusted = await run(printed);
  expect([untrusted.status, untrusted.stderr]).toEqual([
    3,
    expect.stringContaining('set NODE_EXTRA_CA_CERTS'),
  ]);

  const anonymous = await run(printed, TRUST);
  const commands = suggestedCommands(anonymous.stdout);
  expect([anonymous.status, commands]).toEqual([
    2,
    [
      `malachi metadata --out m.json --url ${node.url} --token-file FILE`,
      `malachi metadata --out m.json --url ${node.url} --user NAME --password-file FILE`,
    ],
  ]);
  for (const command of commands) {
    const filledIn = command.replace('NAME', USER).replace(/--(\w+)-file FILE/, '--$1-file $1');
    expect(await run(filledIn, TRUST)).toMatchObject({ status: 0, stderr: '' });
  }
});

test('reports the URL that it used', async () => {
  const node = await startFakeNode([purged]);
  const plainUrl = node.url;
  node.hasTls = true;
  const { stdout } = await site().fetch(plainUrl, ' --json', TRUST);
  expect(schemaViolations(stdout)).toEqual([]);
  expect(parseResult(stdout)).toMatchObject({ url: node.url, checked_for_isolation: true });
});

test.each([
  ['blank lines after it', `${API_TOKEN}\r\n\r\n`, 0, /^$/],
  ['spaces around it', ` ${API_TOKEN} \n`, 0, /^$/],
  ['quotes', `"${API_TOKEN}"\n`, 2, /expected only the token/],
  ['the scheme of the header', `Bearer ${API_TOKEN}\n`, 2, /expected only the token/],
  ['the name of a variable', `TOKEN=${API_TOKEN}\n`, 2, /expected only the token/],
])('a token with %s is used, or refused with the cause', async (_, text, exitCode, message) => {
  const { cwd, fetch } = site();
  writeFileSync(join(cwd, 'token'), text);
  const { status, stderr } = await fetch((await startFakeNode([purged])).url);
  expect([status, stderr]).toEqual([exitCode, expect.stringMatching(message)]);
});

test('does not print a token that was given in place of its file', async () => {
  const { url } = await startFakeNode([purged]);
  const line = `malachi metadata --url ${url} --token-file ${API_TOKEN} --out m.json`;
  const { status, stdout, stderr } = await site().run(line);
  expect([status, stderr]).toEqual([2, expect.stringContaining('--token-file: no such file')]);
  expect(stdout + stderr).not.toContain(API_TOKEN);
});

test('keeps the previous file if the node is cut off', async () => {
  const { cwd, fetch } = site();
  writeFileSync(join(cwd, 'm.json'), 'previous');
  const node = await startFakeNode([purged]);
  node.isCutOff = true;
  const { status, stderr } = await fetch(node.url);
  expect([status, stderr]).toEqual([3, expect.stringContaining('Ask another node')]);
  expect(readFileSync(join(cwd, 'm.json'), 'utf8')).toBe('previous');
});

test('a corrupt record counts as lost only if the snapshot lacks its purge', async () => {
  const { cwd, fetch } = site();
  unpackArchive(join(NODE_API, 'purged'), cwd);
  const path = join(cwd, 'v/malachi@malachi1/log/purged-r0-s1/00000000000000000010.log');
  const bytes = readFileSync(path);
  // The frame of offset 11 has the bytes 48 to 95.
  bytes.writeUInt8(bytes.readUInt8(90) ^ 1, 90);
  writeFileSync(path, bytes);
  const node = await startFakeNode([purged]);
  node.purgePoints.set('purged', [14]);
  const diagnose = () => malachi(['diagnose', 'v', '--metadata', 'm.json'], { cwd });

  expect((await fetch(node.url)).stdout).not.toContain('purge points');
  expect(diagnose().stdout).not.toMatch(/not intact|decide on loss/);

  node.hasConsole = false;
  expect((await fetch(node.url)).stdout).toMatch(/purge\spoints/);
  expect(diagnose().stdout).toContain('offset 11 is not intact on any replica');
});

test('a hold in the Raft state keeps a purged segment in the diagnosis', () => {
  const cluster = new CurrentCluster('raft/records');
  cluster.saveMetadata();
  // Like a node's snapshot, the file has the purge point of pay.eu, but not its hold.
  const { topics } = cluster.json<{ topics: object[] }>('metadata.json');
  const withoutHolds = topics.map((topic) => ({ ...topic, legal_hold: undefined }));
  writeFileSync(join(cluster.cwd, 'metadata.json'), JSON.stringify({ topics: withoutHolds }));
  truncateSync(join(cluster.cwd, 'v/n1/log/pay.eu-r0-s3/00000000000000000018.log'), 200);

  const { status, text } = cluster.run('diagnose', 'v', '--metadata', 'metadata.json');
  expect([status, text]).toEqual([1, expect.stringMatching(/pay\.eu-r0-s3 malachi@n1 .* repair/)]);
  expect(text).toContain('Topic pay.eu is under legal hold');
});
