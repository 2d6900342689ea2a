import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { activeJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { runScriptAsync, type Reply } from '../../helpers/network/beside.js';
import { API_TOKEN, PASSWORD, startFakeNode, USER } from '../../helpers/network/played-node.js';
import { requireLinux } from '../../helpers/machine/linux.js';

const page = fileURLToPath(new URL('../../../docs/metadata.md', import.meta.url));
const orders = topicJson('orders', [activeJson(0)]);

/** The manual's block that fetches a topic, and the one that logs in and out. */
function curlRecipes(url: string): string[] {
  const blocks = readFileSync(page, 'utf8').matchAll(/```sh\n([^`]*curl[^`]*)```/g);
  return [...blocks].map(([, block = '']) => block.replace('https://n1.example:4041', url));
}

test('the curl commands in the manual fetch a topic, and keep the file on a failure', async () => {
  const node = await startFakeNode([orders]);
  const [script = ''] = curlRecipes(node.url);
  expect(script).toContain(`url=${node.url}\n`);
  const cwd = tempDirectory();
  const run = (token: string) =>
    runScriptAsync(script, cwd, [['', `${token}\n`]], ['bash', '--norc', '-c']);

  expect((await run('wrong')).status).not.toBe(0);
  expect(readdirSync(cwd)).toEqual([]);
  expect(await run(API_TOKEN)).toEqual({ status: 0, text: '' });
  await run('wrong');
  expect(readdirSync(cwd)).toEqual(['orders.json']);
  const inputs = ['--metadata', join(cwd, 'orders.json'), '--node', `malachi@n1=${cwd}`];
  expect(malachi(['plan-overrun', ...inputs]).status).toBeLessThan(2);
});

test('the curl commands in the manual log in and out', async () => {
  const node = await startFakeNode([orders]);
  const [, session = ''] = curlRecipes(node.url);
  const script = `url=${node.url}\n${session}`;
  const ran = await runScriptAsync(script, tempDirectory(), [['', `${PASSWORD}\n`]]);
  expect(ran).toEqual({ status: 0, text: '{"s":"ok"}' });
  expect([node.requests, node.tokens.size]).toEqual([['POST /token', 'POST /logout'], 0]);
});

test('reads the password from a process substitution', async () => {
  const node = await startFakeNode([orders]);
  const login = `--user ${USER} --password-file <(echo ${PASSWORD})`;
  const line = `malachi metadata --url ${node.url} ${login} --out m.json`;
  const { status, text } = await runScriptAsync(line, tempDirectory());
  expect(status, text).toBe(0);
});

const TOKEN_PROMPT = 'Enter an API token, or leave this empty to log in with a password: ';

// util-linux script(1) provides the terminal.
test.each<[string, Reply[]]>([
  [API_TOKEN, [[TOKEN_PROMPT, `${API_TOKEN}\n`]]],
  [
    PASSWORD,
    [
      [TOKEN_PROMPT, '\n'],
      ['User: ', `${USER}\n`],
      ['Password: ', `${PASSWORD}\n`],
    ],
  ],
])('prompts for credentials on a terminal without echoing %s', async (secret, replies) => {
  requireLinux('the options of script that provide the terminal');
  const node = await startFakeNode([orders]);
  const line = `malachi metadata --no-progress --url ${node.url} --out m.json`;
  const { status, text } = await runScriptAsync(line, tempDirectory(), replies, ['script', '-qec']);
  expect(status, text).toBe(0);
  expect(text).toContain('Written: m.json, 1 topic with 1 segment.');
  expect(text).not.toContain(secret);
});
