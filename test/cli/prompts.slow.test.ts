import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi, parseResult } from '../helpers/cli/cli.js';
import { onTerminal } from '../helpers/cli/terminal.js';
import { fixtures, goldenRoot } from '../helpers/clusters/golden.js';
import { tempCopy } from '../helpers/disk/temp.js';
import { readTree } from '../helpers/disk/tree.js';

const settling = [
  ...['settle', '--metadata', 'metadata.json', '--apply'],
  ...['n1', 'n2', 'n3'].flatMap((node) => ['--node', `malachi@${node}=${node}`]),
];
/** Command name, arguments and the text expected in the plan before the prompt. */
const commands: [string, string[], RegExp][] = [
  ['settle', settling, /Would truncate 2 copies(?!.*Would truncate).* COPY /],
  ['repair', ['repair', ...settling.slice(1)], /would be repaired/],
  ['recover', ['recover', 'n1', '--apply'], /Would discard 1 torn tail/],
  ['reindex', ['reindex', 'n2', '--apply'], /would be rebuilt/],
];

/** Copies the incident fixture and corrupts one index. */
function incident(): string {
  const cwd = tempCopy(join(fixtures, 'incident'));
  const copy = join(cwd, 'n2', 'orders-r0-s5');
  const log = readdirSync(copy).find((name) => name.endsWith('.log')) ?? '';
  writeFileSync(join(copy, log.replace('.log', '.idx')), 'no index at all!');
  return cwd;
}

// Prompts need a terminal, which util-linux script(1) provides.
describe.runIf(process.platform === 'linux').each(commands)('%s --apply', (name, args, planned) => {
  test('shows the plan before prompting and changes nothing if declined', () => {
    const cwd = incident();
    const before = readTree(cwd);
    const { status, terminal, stdout } = onTerminal(args, 'n\n', cwd);
    expect([status, stdout]).toEqual([4, '']);
    const [plan = '', afterwards] = terminal.split('? [y/N]');
    expect(plan.replace(/\s+/g, ' ')).toMatch(planned);
    expect(afterwards).toBeDefined();
    // The plan must not be labelled a dry run or suggest rerunning with --apply.
    expect(terminal).not.toMatch(/Dry run|To apply/);
    expect(terminal).toContain('malachi: nothing was changed\n');
    expect(readTree(cwd)).toEqual(before);
  });

  test('applies the plan if confirmed and prints only the result to stdout', () => {
    const cwd = incident();
    const twin = incident();
    const { terminal, stdout } = onTerminal([...args, '--json'], 'y\n', cwd);
    expect(terminal.split('? [y/N]')[0]?.replace(/\s+/g, ' ')).toMatch(planned);
    expect(terminal).not.toContain('Dry run');
    expect(parseResult<unknown>(stdout)).toMatchObject({
      schema: `malachi.${name}/1`,
      applied: true,
    });
    malachi(args, { cwd: twin });
    const logs = (root: string) =>
      [...readTree(root)].filter(([path]) => /^n\d.*(log|idx|SEALED)$/.test(path));
    expect(logs(cwd)).toEqual(logs(twin));
    expect(logs(cwd)).not.toEqual(logs(incident()));
  });

  test('does not prompt with --yes or if there is nothing to change', () => {
    const cwd = incident();
    const { terminal } = onTerminal([...args, '--yes'], '', cwd);
    expect(terminal).not.toMatch(/\[y\/N\]|Dry run/);
    const again = onTerminal(args, '', cwd);
    expect(again.terminal).not.toMatch(/\[y\/N\]|Dry run/);
    expect(again.stdout).not.toBe('');
  });
});

test.runIf(process.platform === 'linux').each(commands.filter(([name]) => name !== 'settle'))(
  '%s does not repeat the rows after the prompt',
  (_, args) => {
    const { terminal } = onTerminal(args, 'y\n', incident(), true);
    const [plan, result] = terminal.split('? [y/N]');
    const heading = /^(SEGMENT|COPY)\b/m;
    expect(plan).toMatch(heading);
    expect(result).not.toMatch(heading);
    expect(result).toMatch(/\d repaired|Discarded 1 torn tail|Rebuilt \d/);
  },
);

test.runIf(process.platform === 'linux')(
  '--no-quarantine warns of permanent loss in both the plan and the prompt',
  () => {
    const cwd = tempCopy(join(goldenRoot, 'rot-length-up'));
    const args = ['recover', '.', '--discard-recoverable', '--no-quarantine'];
    const { terminal } = onTerminal([...args, '--apply'], 'n\n', cwd);
    const [plan = '', question = ''] = terminal.split('Recover 1 file');
    expect(plan).toMatch(/discarded\s+data\s+cannot\s+be\s+restored/);
    expect(plan).toContain('DATA LOSS: 3 intact records will be discarded.');
    expect(question).toContain('NO BACKUP: removed data is lost permanently)? [y/N]');
  },
);

describe.runIf(process.platform === 'linux')('with stderr redirected', () => {
  test.each([
    ['asks on the terminal, and accepts no', 'COMMAND 2>&1', 'n\n', { asks: true, writes: false }],
    ['asks on the terminal, and accepts yes', 'COMMAND 2>&1', 'y\n', { asks: true, writes: true }],
    ['does not ask with --yes', 'COMMAND --yes 2>&1', '', { asks: false, writes: true }],
    [
      'does not ask without a terminal on stdin',
      'COMMAND 2>&1 </dev/null',
      '',
      { asks: false, writes: true },
    ],
    [
      'does not ask in the background',
      'set -m; COMMAND 2>&1 & wait',
      '',
      { asks: false, writes: true },
    ],
  ])('%s', (_, line, typed, expected) => {
    const { terminal, stdout } = onTerminal(settling, typed, incident(), false, (command) =>
      line.replace('COMMAND', command),
    );
    expect({ asks: terminal.includes('[y/N]'), writes: stdout.includes('Truncated') }).toEqual(
      expected,
    );
  });

  test.each([
    ['does not ask if stderr is captured', 'COMMAND --json 2>/dev/null', false],
    ['asks if stderr is the terminal', 'COMMAND --json', true],
  ])('with --json, %s', (_, line, asks) => {
    const { terminal, stdout } = onTerminal(settling, 'n\n', incident(), false, (command) =>
      line.replace('COMMAND', command),
    );
    expect(terminal.includes('[y/N]')).toBe(asks);
    expect(stdout.includes('trimmed')).toBe(!asks);
  });
});
