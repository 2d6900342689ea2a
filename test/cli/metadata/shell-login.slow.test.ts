import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { activeJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { runScriptAsync } from '../../helpers/network/beside.js';
import { PASSWORD, startFakeNode, USER } from '../../helpers/network/played-node.js';
import { requireLinux } from '../../helpers/machine/linux.js';

const page = fileURLToPath(new URL('../../../docs/metadata.md', import.meta.url));
const orders = topicJson('orders', [activeJson(0)]);

test('the curl commands in the manual fetch a topic', async () => {
  const node = await startFakeNode([orders]);
  const [, given = ''] = /```sh\n(url=[^]*?)```/.exec(readFileSync(page, 'utf8')) ?? [];
  const script = given.replace('http://n1.example:4041', node.url);
  expect(script).toContain(`url=${node.url}\n`);
  const cwd = tempDirectory();
  const ran = await runScriptAsync(script, cwd, [['', `${PASSWORD}\n`]]);
  expect(ran).toEqual({ status: 0, text: '' });
  expect(node.requests).toEqual(['POST /login', 'GET /topic?name=orders', 'GET /logout']);
  const inputs = ['--metadata', join(cwd, 'orders.json'), '--node', `malachi@n1=${cwd}`];
  expect(malachi(['plan-overrun', ...inputs]).status).toBeLessThan(2);
});

test('reads the password from a process substitution', async () => {
  const node = await startFakeNode([orders]);
  const login = `--user ${USER} --password-file <(echo ${PASSWORD})`;
  const line = `malachi metadata --url ${node.url} ${login} --out m.json`;
  const { status, text } = await runScriptAsync(line, tempDirectory());
  expect(status, text).toBe(0);
});

// util-linux script(1) provides the terminal.
test('prompts for credentials on a terminal without echoing the password', async () => {
  requireLinux('the options of script that provide the terminal');
  const node = await startFakeNode([orders]);
  const line = `malachi metadata --no-progress --url ${node.url} --out m.json`;
  const replies = [
    ['User: ', `${USER}\n`],
    ['Password: ', `${PASSWORD}\n`],
  ] as const;
  const { status, text } = await runScriptAsync(line, tempDirectory(), replies, ['script', '-qec']);
  expect(status, text).toBe(0);
  expect(text).toContain('Written: m.json, 1 topic with 1 segment.');
  expect(text).not.toContain(PASSWORD);
});
