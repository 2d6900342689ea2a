import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Runs the script of the manual. Like the server's client, `produce` sends each entry of `headers` as a string. */
export function replay(cwd: string, ...args: readonly string[]) {
  const page = readFileSync(new URL('../../../docs/finding-records.md', import.meta.url), 'utf8');
  const script = /```js\n(.*?)```/s.exec(page)?.[1];
  const client = `const produce = ({ topic, timestamp, key, value, headers }) =>
    console.log(topic, timestamp, key && String(key), String(value), ...Object.entries(headers).map((one) => one.join('=')));`;
  writeFileSync(join(cwd, 'replay.mjs'), `${client}\n${script}`);
  return spawnSync(process.execPath, ['replay.mjs', ...args], { cwd, encoding: 'utf8', env: {} });
}
