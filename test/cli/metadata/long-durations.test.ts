import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { bareEnvironment, bin } from '../../helpers/cli/cli.js';
import { activeJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { PASSWORD, startFakeNode, USER } from '../../helpers/network/played-node.js';

test.each(['--every 30d', '--timeout 30d'])('overflows no timer with %s', async (option) => {
  const cwd = tempDirectory();
  writeFileSync(join(cwd, 'password'), PASSWORD, { mode: 0o600 });
  const { url } = await startFakeNode([topicJson('events', [activeJson(0)])]);
  const line = `metadata --url ${url} --user ${USER} --password-file password --out m.json ${option}`;
  const child = spawn(process.execPath, [bin, ...line.split(' ')], { cwd, env: bareEnvironment });
  onTestFinished(() => void child.kill('SIGKILL'));
  const stderr = text(child.stderr);
  // The pause starts before a signal is handled, and Node warns about an overflow at once.
  await once(child.stdout, 'readable');
  expect(String(child.stdout.read())).toContain('m.json');
  child.kill('SIGTERM');
  expect(await stderr).toBe('');
});
