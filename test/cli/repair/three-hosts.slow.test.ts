import { copyFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { fixtures } from '../../helpers/clusters/golden.js';
import { runCommandLine, inShell } from '../../helpers/cli/shell.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

/*
 * Three hosts and a workstation each have their own directory and share only the files that the
 * test copies. The repair commands come from the output of compare. They run inside the host's log
 * directory, where a relative output path would do the most harm.
 */

const NODES = ['malachi@n1', 'malachi@n2', 'malachi@n3'];

function copy(name: string, from: string, to: string): void {
  copyFileSync(join(from, name), join(to, name));
}

/** Flips one bit of the byte at `position`. */
function flip(path: string, position: number): void {
  const bytes = readFileSync(path);
  bytes[position] = (bytes[position] ?? 0) ^ 4;
  writeFileSync(path, bytes);
}

function run(line: string, cwd: string): string {
  const { status, stdout, stderr } = inShell(line, cwd);
  expect([0, 1], `${line}\n${stderr}`).toContain(status);
  return stdout;
}

test('repairs corruption on three separate hosts by transferring exported ranges', () => {
  const workstation = tempDirectory();
  copyFileSync(join(fixtures, 'incident', 'metadata.json'), join(workstation, 'metadata.json'));
  const hosts = new Map(NODES.map((node) => [node, tempDirectory()]));
  const hostOf = (node: string): string => hosts.get(node) ?? '';
  for (const [at, [node, host]] of [...hosts].entries()) {
    cpSync(join(fixtures, 'incident', node.slice(-2)), join(host, 'data'), { recursive: true });
    copy('metadata.json', workstation, host);
    // Corrupt s0 at a different position on each host, and s7 at the same position on two.
    flip(join(host, 'data', 'orders-r0-s0', '00000000000000000000.log'), 300 + 900 * at);
    if (at > 0) flip(join(host, 'data', 'orders-r0-s7', '00000000000000000180.log'), 300);
  }

  const compare = (): { status: number | null; result: string } => {
    for (const [node, host] of hosts) {
      run(`malachi inventory --records --node ${node}=. > ../${node}.json`, join(host, 'data'));
      copy(`${node}.json`, host, workstation);
    }
    const given = NODES.map((node) => `--inventory ${node}.json`).join(' ');
    run(`malachi plan-overrun --metadata metadata.json ${given} --json > plan.json`, workstation);
    const { status, stdout } = runCommandLine(
      `malachi compare --metadata metadata.json ${given}`,
      workstation,
    );
    return { status, result: stdout };
  };

  const before = compare();
  expect(before.status).toBe(1);
  for (const node of NODES) expect(before.result).toContain(`To repair ${node}, copy `);
  const copies: string[] = [];
  const salvaged: string[] = [];
  let at = '';
  let place = '';
  for (const line of before.result.split('\n')) {
    const [, node] = /^\d+\. (?:On|To repair) ([^\s:,]+)/.exec(line) ?? [];
    if (node !== undefined) at = hostOf(node);
    if (!line.startsWith('     ') || at === '') continue;
    const command = line.trim();
    if (!/^(?:malachi|mkdir) /.test(command)) {
      const [, from, path = ''] = /^(malachi@n\d):(.*)$/.exec(command) ?? [];
      const source = from === undefined ? join(workstation, command) : path;
      expect(source.startsWith(from === undefined ? workstation : hostOf(from))).toBe(true);
      copyFileSync(source, join(place, basename(source)));
      copies.push(command);
      continue;
    }
    for (const [path] of command.matchAll(/(?<=[ =])\/\S+/g)) expect(path).toContain(`${at}/`);
    if (command.startsWith('mkdir')) place = command.split(' ').at(-1) ?? '';
    if (command.startsWith('malachi salvage')) salvaged.push(command);
    const isRepair = command.startsWith('malachi repair');
    const ran = runCommandLine(isRepair ? `${command} --apply` : command, join(at, 'data'));
    expect([command, ran.status, ran.stderr]).toEqual([command, 0, expect.any(String)]);
  }
  expect(salvaged.length).toBeGreaterThan(3);
  // A range that two nodes need is exported once and copied to both.
  const pieces = copies.filter((file) => file !== 'metadata.json');
  expect(new Set(pieces).size).toBe(salvaged.length);
  expect(pieces.length).toBeGreaterThan(salvaged.length);

  compare();
  const plan = readFileSync(join(workstation, 'plan.json'), 'utf8');
  for (const [node, host] of hosts) {
    if (!plan.includes(`"replica": "${node}"`)) continue;
    copy('plan.json', workstation, host);
    run(`malachi settle --plan plan.json --node ${node}=data --apply`, host);
  }
  const after = compare();
  expect([after.status, after.result]).toEqual([0, expect.stringContaining('Passed.')]);
});
