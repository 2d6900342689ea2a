/* A lossless choice is a complete command, and comes before the choice that gives a worse result. */
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { pathsBelow, realVolumes } from '../../helpers/raft/real-volumes.js';

const PLAN = 'diagnose v --plan-out plan.json';
const APPLY = 'apply plan.json v --apply';

/** The printed `diagnose` and `apply` commands, without the program name. */
function commandsIn({ stdout }: { readonly stdout: string }): string[] {
  return stdout.match(/(?<=^ +malachi )(?:diagnose|apply) .*/gm) ?? [];
}

describe.each([
  ['one node', 'single-wal', [`${PLAN} --salvage-raft`, APPLY]],
  ['three nodes', 'short', []],
])('a record that is corrupt on every replica, on %s', (_, name, setup) => {
  const DONOR = `${PLAN} --donor BACKUP`;

  function damaged() {
    const { run, root } = realVolumes(name);
    for (const line of setup) run(line);
    const backup = join(tempDirectory(), 'backup');
    cpSync(root, backup, { recursive: true });
    for (const path of pathsBelow(root, /\/log\/orders-r0-s1\/\d+\.log$/))
      writeFileSync(path, readFileSync(path).fill('X', 400, 408));
    return { run, backup };
  }

  test('every screen that offers placeholders first offers a backup', () => {
    const { run } = damaged();
    for (const line of [PLAN, `${PLAN} --steps`, APPLY]) {
      const choices = commandsIn(run(line)).filter((one) => one.startsWith('diagnose'));
      expect(choices, line).toEqual([DONOR, expect.stringContaining('--fill-lost')]);
    }
    expect(run(`${PLAN} --json`).stdout).not.toContain('BACKUP');
  });

  test('the printed command restores the record', () => {
    const { run, backup } = damaged();
    run(PLAN);
    const offer = commandsIn(run(APPLY)).find((line) => line.includes('--donor')) ?? '';
    const { stdout } = run(offer.replace('BACKUP', backup));
    expect(stdout).toContain('Taken from a backup');
    expect(stdout).not.toContain('DATA LOSS');
    expect(run(APPLY).status).toBe(0);
  });
});

describe('the example cluster', () => {
  const METADATA = '--metadata v/metadata.json';

  function example() {
    const cwd = tempDirectory();
    const run = (line: string) => malachi(line.split(' '), { cwd });
    run('fixture --example --out v');
    return { run, cwd };
  }

  test.each([PLAN, `${PLAN} --steps`])('%s asks for the metadata before the apply', (line) => {
    expect(commandsIn(example().run(line))).toEqual([
      `${PLAN} --metadata FILE`,
      expect.stringMatching(/^apply /),
    ]);
  });

  test('programs get no placeholder in the next commands', () => {
    expect(JSON.parse(example().run(`${PLAN} --json`).stdout)).toMatchObject({
      next: [{ command: `malachi ${APPLY}` }],
    });
  });

  test('the backup and the plan with the metadata lead to a healthy cluster', () => {
    const { run, cwd } = example();
    const first = run(PLAN);
    const backup = first.stdout.match(/(?<=^ +)(?:mkdir|cp) .*/gm) ?? [];
    expect(backup).toHaveLength(4);
    execFileSync('sh', ['-ec', backup.join('\n')], { cwd });
    expect(run(PLAN).stdout).not.toContain('cp -a');
    const [offer = ''] = commandsIn(first);
    expect(commandsIn(run(offer.replace('--metadata FILE', METADATA)))).toEqual([APPLY]);
    expect(run(APPLY).status).toBe(0);
  });

  test.each(['diagnose v', PLAN, 'repair v'])(
    '%s does not list a record in an overrun as unproven',
    (line) => {
      const { run } = example();
      expect(run(line).stdout).toContain('1 unproven record');
      expect(run(`${line} ${METADATA}`).stdout).not.toContain('unproven');
    },
  );

  test('each count of a copy says what it counts', () => {
    const { run } = example();
    expect(run('diagnose v').stdout).toContain('READABLE RECORDS');
    expect(run(`diagnose v ${METADATA}`).stdout).toContain('READABLE/SEALED');
    expect(run(PLAN).stderr).toContain('28 records, including any that a repair restores');
  });
});
