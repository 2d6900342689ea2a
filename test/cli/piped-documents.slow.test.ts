import { execFileSync } from 'node:child_process';
import { closeSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi } from '../helpers/cli/cli.js';
import { STAMP } from '../helpers/cli/readme.js';
import { inShell, suggestedCommands } from '../helpers/cli/shell.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { tempDirectory } from '../helpers/disk/temp.js';

const cwd = join(fixtures, 'incident');
const nodes = '--node malachi@n1=n1 --node malachi@n2=n2 --node malachi@n3=n3';

test.each([
  [`compare ${nodes} --metadata`, 'cat metadata.json'],
  [`plan-overrun --metadata metadata.json --inventory`, `malachi inventory ${nodes}`],
  [`compare --metadata metadata.json --inventory`, `malachi inventory --records ${nodes}`],
  [`settle ${nodes} --plan`, `malachi plan-overrun --json --metadata metadata.json ${nodes}`],
])('%s reads a pipe like a file', (line, writer) => {
  const saved = join(tempDirectory(), 'document.json');
  const piped = inShell(`malachi ${line} <(${writer})`, cwd);
  const read = inShell(`${writer} >${saved}; malachi ${line} ${saved}`, cwd);
  // Normalize the document name and the timestamps in suggested commands.
  const [note = '', name = ''] =
    /^The commands below refer to piped input as (\S+)\. .*\n/m.exec(piped.stderr) ?? [];
  expect(piped.stderr.replace(note, '')).toBe(read.stderr);
  const output = piped.stdout.replaceAll(` ${name}`, ` ${saved}`);
  expect(output.replaceAll(STAMP, 'TIME')).toBe(read.stdout.replaceAll(STAMP, 'TIME'));
  expect(piped.status).toBe(read.status);
  expect(read.stdout).not.toBe('');
});

test.each([
  'cat demo/metadata.json | malachi diagnose demo --plan-out plan.json --metadata -',
  'malachi diagnose demo --plan-out plan.json --metadata <(cat demo/metadata.json)',
])('the plan of "%s" applies once the input is saved', (line) => {
  const home = tempDirectory();
  malachi(['fixture', '--example', '--out', 'demo'], { cwd: home });
  const { stdout, stderr } = inShell(line, home);
  const [, name] = /refer to piped input as (\S+)\. Save/.exec(stderr) ?? [];
  const apply = suggestedCommands(stdout).find((command) => command.startsWith('malachi apply'));
  expect(apply).toContain('--apply');
  const applied = inShell(`cp demo/metadata.json ${name} && ${apply} --yes`, home);
  expect(applied.status, applied.stderr).toBe(0);
  expect(inShell(`malachi diagnose demo --metadata ${name}`, home).status).toBe(0);
});

test('times out a case that blocks on a pipe', () => {
  const directory = tempDirectory();
  const pipe = join(directory, 'pipe');
  execFileSync('mkfifo', [pipe]);
  const writer = openSync(pipe, 'r+');
  try {
    const args = ['plan-overrun', '--node', `malachi@n1=${cwd}/n1`, '--metadata', pipe];
    writeFileSync(join(directory, 'case.json'), JSON.stringify({ args, exit: 0 }));
    const run = malachi(['check', directory, '--timeout', '1s']);
    expect(run.status).toBe(1);
    expect(run.stdout).toContain('stderr: timed out after 1 s: see --timeout\n');
    expect(run.stdout).toContain('1 case: 1 failed.\n');
  } finally {
    closeSync(writer);
  }
});

test('the diagnosis after a piped batch runs once the batch is saved', () => {
  const home = tempDirectory();
  malachi(['fixture', '--example', '--out', 'demo'], { cwd: home });
  const inputs = 'demo --metadata demo/metadata.json';
  const settle = `malachi settle ${inputs} --plan - --apply --yes`;
  const { stdout, stderr } = inShell(
    `malachi plan-overrun ${inputs} --json | tee saved | ${settle}`,
    home,
  );

  const [, name] = /refer to piped input as (\S+)\. Save/.exec(stderr) ?? [];
  const diagnosed = inShell(`mv saved ${name} && ${suggestedCommands(stdout).at(-1)}`, home);
  expect([name, diagnosed.status]).toEqual(['batch.json', 0]);
  expect(diagnosed.stdout).toMatch(/^Healthy/);
});
