import { copyFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { fixtures } from '../../helpers/clusters/golden.js';
import { asTyped, inShell } from '../../helpers/cli/shell.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

/*
 * Three hosts and a desk, each with a directory of its own. Nothing goes from one to another but the files that are
 * copied here, by their names; every command line is one that an answer printed, but for those that begin each round.
 * On a host they run in its log directory: the worst place to be in.
 */

const NODES = ['malachi@n1', 'malachi@n2', 'malachi@n3'];

function copy(name: string, from: string, to: string): void {
  copyFileSync(join(from, name), join(to, name));
}

/** A flipped bit in the middle of a record. */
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

test('from damage on all three hosts to copies that agree, by what is copied between them', () => {
  const desk = tempDirectory();
  copyFileSync(join(fixtures, 'incident', 'metadata.json'), join(desk, 'metadata.json'));
  const hosts = new Map(NODES.map((node) => [node, tempDirectory()]));
  const hostOf = (node: string): string => hosts.get(node) ?? '';
  for (const [at, [node, host]] of [...hosts].entries()) {
    cpSync(join(fixtures, 'incident', node.slice(-2)), join(host, 'data'), { recursive: true });
    copy('metadata.json', desk, host);
    // The same segment, at another place on each host; and another one, at the same place on two.
    flip(join(host, 'data', 'orders-r0-s0', '00000000000000000000.log'), 300 + 900 * at);
    if (at > 0) flip(join(host, 'data', 'orders-r0-s7', '00000000000000000180.log'), 300);
  }

  const compare = (): { status: number | null; answer: string } => {
    for (const [node, host] of hosts) {
      run(`malachi inventory --records --node ${node}=. > ../${node}.json`, join(host, 'data'));
      copy(`${node}.json`, host, desk);
    }
    const given = NODES.map((node) => `--inventory ${node}.json`).join(' ');
    run(`malachi plan-overrun --metadata metadata.json ${given} --json > plan.json`, desk);
    const { status, stdout } = asTyped(`malachi compare --metadata metadata.json ${given}`, desk);
    return { status, answer: stdout };
  };

  const before = compare();
  expect(before.status).toBe(1);
  for (const node of NODES) expect(before.answer).toContain(`To repair ${node}:`);
  const copies: string[] = [];
  const salvaged: string[] = [];
  let at = '';
  let place = '';
  for (const line of before.answer.split('\n')) {
    const [, node] = /^(?:On|To repair) ([^\s:,]+)/.exec(line) ?? [];
    if (node !== undefined) at = hostOf(node);
    if (!line.startsWith('  ') || at === '') continue;
    const command = line.trim();
    if (!/^(?:malachi|mkdir) /.test(command)) {
      const [, from, path = ''] = /^(malachi@n\d):(.*)$/.exec(command) ?? [];
      const source = from === undefined ? join(desk, command) : path;
      expect(source.startsWith(from === undefined ? desk : hostOf(from))).toBe(true);
      copyFileSync(source, join(place, basename(source)));
      copies.push(command);
      continue;
    }
    for (const [path] of command.matchAll(/(?<=[ =])\/\S+/g)) expect(path).toContain(`${at}/`);
    if (command.startsWith('mkdir')) place = command.split(' ').at(-1) ?? '';
    if (command.startsWith('malachi salvage')) salvaged.push(command);
    const isRepair = command.startsWith('malachi repair');
    const ran = asTyped(isRepair ? `${command} --apply` : command, join(at, 'data'));
    expect([command, ran.status, ran.stderr]).toEqual([command, 0, expect.any(String)]);
  }
  expect(salvaged.length).toBeGreaterThan(3);
  // What two lack is got out once, and copied to both.
  const pieces = copies.filter((file) => file !== 'metadata.json');
  expect(new Set(pieces).size).toBe(salvaged.length);
  expect(pieces.length).toBeGreaterThan(salvaged.length);

  compare();
  const plan = readFileSync(join(desk, 'plan.json'), 'utf8');
  for (const [node, host] of hosts) {
    if (!plan.includes(`"replica": "${node}"`)) continue;
    copy('plan.json', desk, host);
    run(`malachi settle --plan plan.json --node ${node}=data --apply`, host);
  }
  const after = compare();
  expect([after.status, after.answer]).toEqual([0, expect.stringContaining('Passed.')]);
});
