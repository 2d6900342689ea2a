import { describe, expect, test } from 'vitest';
import { commandTable } from '../../../src/cli/command-table.js';
import { malachi } from '../../helpers/cli/cli.js';

const names = Object.keys(commandTable);
const wideLines = (text: string) => text.split('\n').filter((line) => line.length > 80);

describe.each(names)('help %s', (name) => {
  const { status, stdout, stderr } = malachi(['help', name]);

  test('matches --help and includes examples and exit codes', () => {
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
    expect(stdout).toBe(malachi([name, '--help']).stdout);
    expect(stdout).toMatch(new RegExp(`^Usage: malachi ${name} `));
    expect(stdout).toMatch(new RegExp(`\\nExamples:\\n  \\$ .*malachi ${name}`));
    expect(stdout).toMatch(/\nExit codes:\n {2}0 /);
    expect(wideLines(stdout)).toEqual([]);
    expect(stdout.replace(/\s+/g, ' ')).not.toMatch(/default: (none|\[\])\)/);
  });

  test('lists its own options first, and the shared groups in one order', () => {
    const shared = ['Input:', 'Batch:', 'Changes:', 'Remote hosts:', 'Output:'];
    const headings: string[] = stdout.match(/^\S.*:(?=\n {2}-)/gm) ?? [];
    expect(headings).toEqual([
      ...headings.filter((heading) => !shared.includes(heading)),
      ...shared.filter((heading) => headings.includes(heading)),
    ]);
    expect(headings.indexOf('Options:')).toBeLessThanOrEqual(0);
    expect(headings.at(-1)).toBe('Output:');
  });
});

test('help lists the everyday commands first, the advanced ones last, and no agent', () => {
  const { status, stdout } = malachi(['help']);
  expect(status).toBe(0);
  expect(wideLines(stdout)).toEqual([]);
  const [everyday = [], advanced] = (stdout.split('\nCommands:\n')[1] ?? '')
    .split('\nAdvanced')
    .map((part) => part.match(/(?<=^ {2})[a-z-]+/gm) ?? []);
  expect(everyday.slice(0, 5)).toEqual(['inspect', 'plan-overrun', 'settle', 'diagnose', 'apply']);
  expect(advanced).toEqual(['compare', 'repair', 'recover', 'reindex', 'inventory']);
  expect([...everyday, ...(advanced ?? []), 'agent'].sort()).toEqual([...names, 'help'].sort());
});

test('lists a shared option under the heading of its group', () => {
  const groupOf = (command: string, flag: string) =>
    malachi(['help', command])
      .stdout.split('\n\n')
      .find((section) => section.includes(`\n  ${flag} `))
      ?.split(':')[0];
  expect(groupOf('diagnose', '--plan-out')).toBe('Options');
  expect(groupOf('diagnose', '--sudo')).toBe('Remote hosts');
  expect(groupOf('diagnose', '--cluster')).toBe('Input');
  expect(groupOf('diagnose', '--fill-lost')).toMatch(/^Accepting the loss/);
  expect(groupOf('check', '--json')).toBe('Output');
  expect(groupOf('settle', '--plan')).toBe('Options');
  expect(groupOf('diagnose', '--metadata')).toBe('Input');
  expect(groupOf('settle', '--ra-dir')).toBe('Input');
  expect(groupOf('settle', '--after')).toBe('Batch');
  expect(groupOf('settle', '--quarantine')).toBe('Changes');
});

test.each([
  ['plan-overrun', ['--metadata']],
  ['settle', ['--metadata', '--apply']],
])('the options of %s begin with %j, on a screen of 24 lines', (command, flags) => {
  const screen = malachi([command, '--help']).stdout.split('\n').slice(0, 24).join('\n');
  expect(screen.match(/(?<=^ {2})--\S+/gm)?.slice(0, flags.length)).toEqual(flags);
});

test('opens with the core commands, and then diagnose', () => {
  const { stdout } = malachi(['--help']);
  const order = ['inspect', 'plan-overrun', 'settle', 'diagnose'];
  expect(stdout.match(/(?<=^ {2}malachi )\S+/gm)?.slice(0, 4)).toEqual(order);
});

test('prints the same guide without arguments', () => {
  expect(malachi([]).stderr).toBe(malachi(['--help']).stdout);
});

test('says that --after wraps around', () => {
  expect(malachi(['help', 'settle']).stdout).toMatch(/after this copy, and wrap\s+around/);
});

test('shows --metadata as optional, and says when it is needed', () => {
  const [intro] = malachi(['help']).stdout.split('\n\n');
  for (const command of ['plan-overrun', 'settle', 'diagnose'])
    expect(intro).toContain(`malachi ${command} DIR [--metadata FILE]`);
  expect(intro).toContain('needed unless DIR has the Raft state (ra/) of a majority');
});

test.each([
  [['inspekt'], 'Did you mean inspect?'],
  [['help', 'inspekt'], 'did you mean inspect?'],
  [['inspect', '--prealoc-bytes', '1', 'x'], 'Did you mean --prealloc-bytes?'],
  [['inspect'], 'see: malachi help inspect'],
  [['inspect', '--prealloc-bytes', '1e3', 'x'], 'see: malachi help inspect'],
  [['nonsense'], 'see: malachi help'],
  [['help', 'nonsense'], 'one of inspect'],
  [['plan'], 'Did you mean plan-overrun?'],
  [['help', 'plan'], 'did you mean plan-overrun?'],
])('exits 2 with a one-line hint for %j', (args, next) => {
  const { status, stdout, stderr } = malachi(args);
  expect({ status, stdout }).toEqual({ status: 2, stdout: '' });
  expect(stderr).toContain(next);
  expect(stderr).toMatch(/^[^\n]+\n$/);
});
