import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { shellWord } from '../../../src/basics/safe-text.js';
import { tempDirectory } from '../disk/temp.js';
import { adviceFaults, requireSoundAdviceOfLine } from './check-advice.js';
import { printedLines } from './printed-lines.js';
import { shellCommands } from './shell-words.js';

/** Two volumes in `v`, and the cluster file `c.json` with a snapshot and a quarantine. */
function site(): string {
  const cwd = tempDirectory();
  for (const host of ['n1', 'n2']) {
    mkdirSync(join(cwd, 'v', host, 'log', 't-r0-s0'), { recursive: true });
    writeFileSync(join(cwd, 'v', host, 'log', 'malachi.format'), 'format=1\n');
  }
  mkdirSync(join(cwd, 'q', 'entry'), { recursive: true });
  const nodes = { n1: 'v/n1/log', n2: 'v/n2/log' };
  writeFileSync(join(cwd, 'c.json'), JSON.stringify({ nodes, metadata: ['m'], quarantine: 'q' }));
  return cwd;
}

/** The faults without the line, and with relative paths. */
function faultsOf(call: string, line: string, stderr = ''): string[] {
  const cwd = site();
  const faults = adviceFaults(call.split(' '), { stdout: `Next:\n  ${line}\n`, stderr }, { cwd });
  return faults.map((fault) => fault.slice(0, -line.length - 2).replace(`${cwd}/`, ''));
}

describe('the check of printed commands', () => {
  it.each([
    ['inspect v', 'malachi diagnose v --apply', /^does not parse .*unknown option '--apply'/],
    ['inspect v', 'malachi diagnoze v', /^does not parse .*unknown command/],
    ['inspect v', 'malachi settle v --batch-size none', /^does not parse .*--batch-size/],
    ['inspect v', 'malachi apply', /^does not parse .*missing required argument/],
    ['inspect v', 'mv a b && malachi diagnose v --plan-out', /^does not parse .*argument missing/],
    ['inspect v', "malachi diagnose 'v", /^is not a literal shell line/],
    ['inspect v', 'malachi diagnose v $HOME', /^is not a literal shell line/],
    ['inspect a:/v', 'ssh a malachi dump /v/f --all', /^does not parse .*unknown option/],
  ])('after %s, rejects %s', (call, line, fault) => {
    expect(faultsOf(call, line)).toEqual([expect.stringMatching(fault)]);
  });

  it.each([
    ['inspect v', 'malachi diagnose', 'target v'],
    ['inspect v', 'malachi diagnose --node n1=v/n1/log', 'target v'],
    ['inspect v/n1 v/n2', 'malachi settle v/n1', 'target v/n2'],
    ['inspect v', 'malachi recover elsewhere', 'target v'],
    ['inspect a:/v b:/v', 'malachi diagnose a:/v /v', 'target b:/v'],
    ['inspect --cluster c.json', 'malachi diagnose v/n1', 'target v/n2/log'],
    ['MALACHI_CLUSTER=c.json inspect', 'malachi diagnose v/n1', 'target v/n2/log'],
    ['compare --inventory i --inventory j', 'malachi diagnose --inventory i', 'target j'],
    ['diagnose a:/v --plan-out p.json', 'malachi apply p.json', 'target a:/v'],
    ['apply p.json v', 'malachi apply p.json --apply', 'target v'],
    ['settle a:/v', 'malachi restore q --run 1', 'target a:/v'],
    ['compare v --metadata m', 'malachi diagnose v', 'metadata m'],
    ['compare v --metadata m', 'malachi diagnose v --metadata other', 'metadata m'],
    ['compare v --ra-dir r', 'malachi diagnose v', 'metadata r'],
    ['compare --cluster c.json', 'malachi diagnose v', 'metadata m'],
    ['compare --cluster c.json --metadata n', 'malachi diagnose --cluster c.json', 'metadata n'],
    ['apply p.json --metadata m', 'malachi apply p.json --apply', 'metadata m'],
    ['settle v --quarantine q', 'malachi settle v --apply', 'quarantine q'],
    ['settle v --quarantine q', 'malachi restore other --run 1', 'quarantine q'],
    ['settle --cluster c.json', 'malachi repair v --metadata m', 'quarantine q'],
    ['quarantine prune q', 'malachi quarantine prune --apply', 'quarantine q'],
    ['inspect a:/v --sudo', 'malachi diagnose a:/v', 'host option --sudo'],
    ['inspect a:/v --sudo', 'ssh a malachi dump /v/f', 'host option --sudo'],
    ['inspect a:/v --timeout 9m', 'malachi diagnose a:/v', 'host option --timeout'],
    ['inspect a:/v --remote-program /m', 'ssh a malachi dump /v/f', 'host option --remote-program'],
  ])('after %s, rejects %s because it drops the %s', (call, line, input) => {
    expect(faultsOf(call, line)).toEqual([`drops the ${input}`]);
  });

  it.each([
    ['inspect v', 'malachi diagnose ./v/ --plan-out plan.json'],
    ['inspect v', 'malachi diagnose --node n1=v/n1/log --node n2=v/n2/log'],
    ['inspect v/n1/log/t-r0-s0', 'malachi diagnose v'],
    ['settle v --metadata m --quarantine q', 'malachi repair --cluster c.json'],
    ['settle v --quarantine q', 'malachi diagnose v'],
    ['inspect v --sudo', 'malachi diagnose v'],
    ['inspect a:/v --sudo --remote-program /m --timeout 9m', 'ssh a sudo -n /m dump /v/f'],
    [
      'compare v --metadata m',
      'malachi metadata --url http://n1 --out n; malachi compare v --metadata n',
    ],
    ['compare v --metadata -', 'malachi diagnose v --metadata metadata.json'],
    ['diagnose v --metadata m --plan-out p.json', 'malachi apply p.json'],
    ['settle v --quarantine q --apply', 'malachi restore q --run 1 --apply'],
    ['settle v --quarantine unused --apply', 'malachi restore q --run 1 --apply'],
    ['restore q other', 'malachi repair v --quarantine q'],
    ['diagnose a:/v b:/v', 'malachi diagnose a:/v --without b'],
    ['diagnose v --ra-dir saved', 'malachi diagnose v --plan-out p.json --rebuild-raft'],
    ['inspect v', 'malachi recover v/n1/log'],
    ['settle v', 'malachi salvage q/entry --out records'],
    ['diagnose v/n1', 'malachi inventory --node n2=v/n2/log'],
    ['diagnose --inventory i --metadata m', 'malachi settle --node n1=log --metadata copied'],
  ])('after %s, accepts %s', (call, line) => {
    expect(faultsOf(call, line)).toEqual([]);
  });

  it('fails the test that made the call', () => {
    const output = { stdout: 'Next:\n  malachi diagnose\n', stderr: '' };
    const check = () =>
      requireSoundAdviceOfLine("malachi inspect 'v' | cat", output, { cwd: site() });
    expect(check).toThrow(/drops the target .*: malachi diagnose/);
  });

  it('accepts the Raft state in place of a snapshot that the output calls stale', () => {
    const note = 'The Raft state on disk is newer than the metadata file.\n';
    expect(faultsOf('compare v --metadata m', 'malachi diagnose v', note)).toEqual([]);
  });
});

describe('printedLines', () => {
  it('finds the commands on both streams, but no wrapped sentence and no past command', () => {
    const stdout = [
      '1. Resume the command. If it was',
      '   malachi apply or an undo, run it again:',
      '     malachi settle v',
      '     mv a b',
      '  Command:  malachi repair v',
      'Undo: malachi restore q',
    ].join('\n');
    expect(printedLines({ stdout, stderr: 'malachi: refused.\n  malachi diagnose v\n' })).toEqual([
      'malachi settle v',
      'mv a b',
      'malachi restore q',
      'malachi diagnose v',
    ]);
  });

  it('finds the commands of next, steps, choices and undo in JSON', () => {
    const stdout = JSON.stringify({
      next: [{ command: 'malachi diagnose v' }],
      steps: [{ commands: ['malachi settle v'], choices: [{ commands: ['malachi repair v'] }] }],
      run: { undo: ['malachi', 'restore', 'a b'] },
      runs: [{ command: 'malachi recover v' }],
    });
    expect(printedLines({ stdout, stderr: '' })).toEqual([
      'malachi diagnose v',
      'malachi settle v',
      'malachi repair v',
      "malachi restore 'a b'",
    ]);
  });
});

it.each([
  [String.raw`a 'b c'\''d' "e \" f" ''`, [['a', "b c'd", 'e " f', '']]],
  [`a ${shellWord('b\n\u202e\\\n')}`, [['a', 'b\n\u202e\\\n']]],
  ['a && b; c | d || e', [['a'], ['b'], ['c'], ['d'], ['e']]],
  ['a 2>&1 b>out <in c#d # e', [['a', 'b', 'c#d']]],
])('shellCommands splits %s', (line, commands) => {
  expect(shellCommands(line)).toEqual(commands);
});
