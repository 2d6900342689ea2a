/* No start is cleared while records of an active segment are elsewhere on the volume. The current server wrote the volumes. */
import { mkdirSync, renameSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Console } from '../../helpers/advice/console.js';
import { unpackCurrent } from '../../helpers/advice/current-volumes.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { runInOneProcess } from '../../helpers/gate/site.js';

const FILE = '00000000000000000012.log';
const TO_LOST_AND_FOUND = "mkdir lost+found && mv log/t-r0-s1 'lost+found/#1234'";
const MOVE = /On \S+, (\S+) may have records of t-r0-s1,.*? move the file to (\S+) while/;

const shell = new Console();
beforeAll(() => shell.open());
afterAll(() => shell.close());

/** A single node with the sealed t-r0-s0, and the active t-r0-s1 from offset 12. */
function singleNode(change: string, access = 'local') {
  const cwd = unpackCurrent('boot/single');
  expect(shell.runAny(`cd v/n1 && ${change}`, cwd).status).toBe(0);
  const target = access === 'local' ? 'v/n1' : `n1:${join(cwd, 'v/n1')}`;

  const run = (line: string) => {
    const { status, stdout } = runInOneProcess([...line.split(' '), target], cwd);
    return { status, stdout, text: stdout.replace(/\s+/g, ' ') };
  };
  const stepKinds = (): string[] => {
    const { stdout } = run('diagnose --json');
    expect(schemaViolations(stdout)).toEqual([]);
    return (JSON.parse(stdout) as { steps: { kind: string }[] }).steps.map(({ kind }) => kind);
  };
  const followAdvice = (): void => {
    const [, from = '', to = ''] = MOVE.exec(run('diagnose').text) ?? [];
    mkdirSync(dirname(resolve(cwd, to)), { recursive: true });
    renameSync(resolve(cwd, from), resolve(cwd, to));
  };
  return { run, stepKinds, followAdvice };
}

describe('withholds the start until the printed move is made', () => {
  test.each([
    ['in a directory of lost+found', 'local', TO_LOST_AND_FOUND],
    ['in a directory of lost+found', 'remote', TO_LOST_AND_FOUND],
    [
      'in lost+found without a name',
      'local',
      `mkdir lost+found && mv log/t-r0-s1/${FILE} lost+found/77 && rm -r log/t-r0-s1`,
    ],
    [
      'in lost+found above the volume',
      'local',
      'mkdir ../lost+found && mv log/t-r0-s1 ../lost+found/9',
    ],
    ['in log/lost+found', 'local', 'mkdir log/lost+found && mv log/t-r0-s1 log/lost+found/9'],
    [
      'beside a blank file of its name',
      'local',
      `cp -a log/t-r0-s1 . && : >log/t-r0-s1/${FILE} && rm -f log/t-r0-s1/*.idx`,
    ],
    ['beside a leftover with a higher number', 'local', 'mv log/t-r0-s1 . && mkdir log/t-r0-s5'],
    ['in another copy', 'local', 'mv log/t-r0-s1 log/t-r0-s0'],
    ['with a suffix', 'local', `mv log/t-r0-s1/${FILE} ${FILE}.bak && rm -r log/t-r0-s1`],
    ['beside the log directory', 'local', 'mv log/t-r0-s1 .'],
    ['in a subfolder', 'local', 'cd log/t-r0-s1 && mkdir .old && mv * .old'],
    ['in a subfolder', 'remote', 'cd log/t-r0-s1 && mkdir .old && mv * .old'],
  ])('for a file %s, on a %s volume', (_, access, change) => {
    const { run, stepKinds, followAdvice } = singleNode(change, access);
    expect(run('diagnose').status).toBe(1);
    expect(stepKinds()).toEqual(['look', 'diagnose']);

    followAdvice();
    expect(run('diagnose')).toMatchObject({
      status: 0,
      text: expect.stringMatching(/^Healthy/) as string,
    });
  });
});

test.each([
  ['a backup of another segment', 'rm -r log/t-r0-s1 && mkdir backup && cp -a log/t-r0-s0 backup/'],
  [
    'the files that a restore has replaced',
    'mkdir before-restore && cp -a log before-restore && rm -r log/t-r0-s1',
  ],
  [
    'a backup of a torn first write',
    `truncate -s 50 log/t-r0-s1/${FILE} && rm -f log/t-r0-s1/*.idx && cp -a log log.bak`,
  ],
  ['a backup of the log directory', 'cp -a log log.bak'],
  [
    'a blank file',
    `mkdir lost+found && head -c 99 /dev/zero >lost+found/${FILE} && rm -r log/t-r0-s1`,
  ],
  ['other files in lost+found', 'mkdir lost+found && echo text >lost+found/5 && rm -r log/t-r0-s1'],
  ['notes in an unwritten segment', 'rm log/t-r0-s1/* && mkdir log/t-r0-s1/notes'],
])('raises no alarm for %s', (_, change) => {
  expect(singleNode(change).run('diagnose').status).toBe(0);
});

test('finds a moved file whose first frame is corrupt', () => {
  const corrupt = `printf '\\0' | dd of=t-r0-s1/${FILE} conv=notrunc`;
  expect(singleNode(`mv log/t-r0-s1 . && ${corrupt}`).run('diagnose').text).toMatch(MOVE);
});

test('names the only records of a segment inside a folder that the sweep deletes', () => {
  const { run } = singleNode('mkdir log/backup-r0-s0 && mv log/t-r0-s1 log/backup-r0-s0');
  expect(run('diagnose').text).toMatch(MOVE);
});

test('withholds the start beside another finding, and after the plan that fixes it', () => {
  const overrun = 'echo garbage >>log/t-r0-s0/00000000000000000000.log';
  const { run, stepKinds, followAdvice } = singleNode(`${TO_LOST_AND_FOUND} && ${overrun}`);
  expect(stepKinds()).toEqual(['look', 'settle', 'diagnose']);

  run('diagnose --plan-out plan.json');
  const applied = run('apply plan.json --apply --yes');
  expect(applied).toMatchObject({ status: 1, text: expect.stringMatching(MOVE) as string });
  expect(applied.text).not.toMatch(/start it/);

  followAdvice();
  expect(run('diagnose').status).toBe(0);
});

test.each([TO_LOST_AND_FOUND, 'mv log/t-r0-s1 .'])(
  'withholds the start after %s and a salvage',
  (move) => {
    const { run } = singleNode(`${move} && rm -r ra/*/*`);
    run('diagnose --plan-out plan.json --salvage-raft');

    const applied = run('apply plan.json --apply --yes');
    expect(applied).toMatchObject({ status: 1, text: expect.stringMatching(MOVE) as string });
  },
);

test.each(['local', 'remote'])(
  'does not attribute a sealed copy in lost+found to a range that ends at its offset, on %s volumes',
  (access) => {
    const cwd = unpackCurrent('boot/healthy');
    const move = "cd v/n3 && mkdir lost+found && mv log/orders-r0-s1 'lost+found/#12'";
    expect(shell.runAny(move, cwd).status).toBe(0);

    const hosts = ['n1', 'n2', 'n3'].map((host) => `${host}:${join(cwd, 'v', host)}`);
    const { stdout } = runInOneProcess(['diagnose', ...(access === 'local' ? ['v'] : hosts)], cwd);
    expect(stdout).toMatch(/^1 of 12 segments needs attention\.\nNo record is lost\.\n/);
  },
);
