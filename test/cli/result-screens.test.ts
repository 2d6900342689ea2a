/* Follows the one next step of inspect, recover, reindex and restore, and checks the shape of each screen on the way. */
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi } from '../helpers/cli/cli.js';
import { suggestedCommands } from '../helpers/cli/shell.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { LOG, volumes } from '../helpers/remote/ssh-volumes.js';

const ACTIVE = 'log/orders-r0-s2/00000000000000000030.log';
const DIAGNOSE = 'malachi diagnose copy --plan-out plan.json';

/** The parts between the blank lines, each on one line. */
function partsOf(text: string): string[] {
  return text.split('\n\n').map((part) => part.replace(/\s+/g, ' ').trim());
}

/** Real volumes with Raft state in `copy/`. */
function cluster() {
  const site = volumes();
  const run = (line: string) => {
    const { status, stdout } = site.run(...line.replace(/^malachi /, '').split(' '));
    const commands = suggestedCommands(stdout);
    return { status, stdout, parts: partsOf(stdout), commands, next: commands.at(-1) ?? '' };
  };

  const tear = (node: string): void => {
    const path = site.at(`${node}/${ACTIVE}`);
    appendFileSync(path, readFileSync(path).subarray(0, 20));
  };
  const flip = (path: string, position: number): void => {
    const bytes = readFileSync(site.at(path));
    bytes.writeUInt8(bytes.readUInt8(position) ^ 0x40, position);
    writeFileSync(site.at(path), bytes);
  };
  return { ...site, run, tear, flip };
}

describe('inspect', () => {
  test('leads from clean files to plan-overrun, and from there to a diagnosis', () => {
    const { run } = cluster();

    const inspected = run('inspect copy');
    expect(inspected.parts.slice(-2)).toEqual([
      '12 files, 144 records: all clean.',
      'Sealed sizes were not checked. To find overrun and short copies: malachi plan-overrun copy',
    ]);
    expect(run(inspected.next)).toMatchObject({ status: 0, next: DIAGNOSE });
  });

  test('asks for a snapshot only if the volumes have no Raft state', () => {
    const { run } = cluster();
    run('fixture --example --out demo');

    const { commands, next } = run('inspect demo/n1 demo/n2');
    expect(commands).toEqual(['malachi plan-overrun demo/n1 demo/n2 --metadata FILE']);
    expect(run(next.replace('FILE', 'demo/metadata.json')).stdout).toContain('demo/n3');
  });

  test('leads to a diagnosis even if plan-overrun has no sealed copy to compare', () => {
    const { run, cwd } = cluster();
    cpSync(join(fixtures, 'golden-level/primary-behind/before'), join(cwd, 'v'), {
      recursive: true,
    });
    cpSync(join(fixtures, 'golden-level/metadata.json'), join(cwd, 'metadata.json'));

    const planned = run(run('inspect v').next.replace('FILE', 'metadata.json'));
    expect(planned.parts[0]).toBe('0 copies compared with the sealed size.');
    expect(run(planned.next).next).toBe('malachi apply plan.json v --apply');
  });

  test('asks for a snapshot if the next command does not repeat the cluster file', () => {
    const { run, cwd } = cluster();
    run('fixture --example --out demo');
    const file = { nodes: { 'malachi@n1': 'demo/n1' }, release: '0.28.4' };
    writeFileSync(join(cwd, 'cluster.json'), JSON.stringify(file));

    const { commands } = run('inspect demo/n1 --cluster cluster.json');
    expect(commands).toEqual(['malachi plan-overrun demo/n1 --metadata FILE']);
  });

  test('leads from torn tails to one recover, and from there to a diagnosis', () => {
    const { run, tear } = cluster();
    for (const node of ['n1', 'n2', 'n3']) tear(node);
    const roots = 'copy/n1/log copy/n2/log copy/n3/log';

    const inspected = run('inspect copy');
    expect(inspected.parts.at(-2)).toBe('12 files, 144 records: 9 clean and 3 torn.');
    expect(inspected.commands).toEqual([`malachi recover ${roots}`]);

    const applied = run(run(inspected.next).next);
    expect(applied.parts.slice(-3)).toEqual([
      'Discarded 3 torn tails.',
      expect.stringMatching(/^To undo, before you start a stopped node: malachi restore /),
      `Before you start a stopped node, diagnose the cluster. Add the volumes of any other nodes: malachi diagnose ${roots} --plan-out plan.json`,
    ]);
    expect(run(applied.next).stdout).toMatch(/^Healthy/);
  });

  test('names the diagnosis itself if recover runs on a host, which lacks the targets', () => {
    const { run, tear } = cluster();
    const targets = 'n1:copy/n1 n2:copy/n2 n3:copy/n3';
    tear('n1');

    const { stdout, next } = run(`inspect ${targets}`);
    expect(stdout).toMatch(/^ {2}ssh n1 malachi recover /m);
    expect(next).toBe(`malachi diagnose ${targets} --plan-out plan.json`);
    expect(run(next).stdout).toContain('orders-r0-s2');
  });

  test('prefers a diagnosis to recover if a file has rot', () => {
    const { run, tear, flip } = cluster();
    tear('n1');
    flip(`n2/${LOG}`, 40);

    const { commands, next } = run('inspect copy');
    expect(commands).toEqual([DIAGNOSE]);
    expect(run(next).next).toMatch(/^malachi apply plan\.json/);
  });

  test('leads from a bad index to reindex, and from there to a diagnosis', () => {
    const { run, cwd } = cluster();
    const copy = join(cwd, 'v/events-r0-s0');
    cpSync(join(fixtures, 'sealed-records'), copy, { recursive: true });
    writeFileSync(join(copy, '00000000000000000000.idx'), 'garbage');

    const { commands, next } = run('inspect v');
    expect(commands).toEqual(['malachi reindex v/events-r0-s0/00000000000000000000.log']);
    expect(run(run(next).next).parts.at(-1)).toBe(
      'Before you start a stopped node, run malachi diagnose on the volumes of all nodes.',
    );
  });

  test('suggests no command that a missing path would stop', () => {
    const { parts, commands } = cluster().run('inspect copy missing');
    expect(commands).toEqual([]);
    expect(parts.at(-1)).toBe('12 files, 144 records: 12 clean; 1 path was not inspected.');
  });

  test('names an unread folder without a second command, if the volumes have a finding', () => {
    const { run, flip, at } = cluster();
    cpSync(at('n1/log/orders-r0-s0'), at('n1/log/orders-r0-s1/more'), {
      recursive: true,
    });
    flip(`n2/${LOG}`, 40);

    const { parts, commands } = run('inspect copy');
    expect(commands).toEqual([DIAGNOSE]);
    expect(parts.at(-2)).toBe(
      'Not read, and to be inspected separately: copy/n1/log/orders-r0-s1/more.',
    );
  });
});

describe('recover', () => {
  test('lists only the file that changes, above the verdict', () => {
    const { run, tear } = cluster();
    tear('n3');

    expect(run('recover copy').parts).toEqual([
      'copy/n3/log READABLE SEGMENT BASE OFFSET STATE OUTCOME RECORDS TAIL BYTES NEW SIZE orders-r0-s2 30 torn would discard 10 20 761',
      'Would discard 1 torn tail; this is a dry run.',
      'To apply: malachi recover copy --apply',
    ]);
  });

  test.each(['', ' --only-findings'])('has no table and no dry run without changes:%s', (flag) => {
    const { parts, commands } = cluster().run(`recover copy${flag}`);
    expect(parts[0]).toBe('Nothing to recover in 12 files.');
    expect(commands).toEqual([DIAGNOSE]);
  });

  test('leads to a repair before any change, if a restart would lose intact records', () => {
    const { run, tear, flip } = cluster();
    tear('n1');
    // The length of the first frame now passes the end of the file.
    flip(`n2/${ACTIVE}`, 3);

    const { stdout, commands } = run('recover copy');
    expect(stdout).toContain(
      '\n\nWould discard 1 torn tail; 1 file is refused; this is a dry run.\n\n',
    );
    expect(commands).toEqual([DIAGNOSE]);

    expect(run(`recover copy/n2/${ACTIVE}`).commands).toEqual([
      expect.stringMatching(/^malachi salvage copy\/n2\/log\/orders-r0-s2\//),
    ]);

    const forced = run('recover copy --discard-recoverable');
    expect(forced.stdout).toContain('Would discard 2 torn tails (9 intact records)');
    expect(forced.stdout).toContain('DATA LOSS: the tail contains 9 intact records');
    expect(forced.commands).toEqual(['malachi recover copy --discard-recoverable --apply']);
  });

  test('leads to a repair after the change, if another file stays corrupt', () => {
    const { run, tear, flip } = cluster();
    tear('n1');
    flip(`n2/${LOG}`, 40);

    const dryRun = run('recover copy');
    expect(dryRun.parts.join(' ')).toContain('Its repair starts with malachi diagnose.');

    const { parts } = run(dryRun.next);
    expect(parts).toContain('Discarded 1 torn tail; 1 file stays corrupt.');
    expect(parts.at(-1)).toBe(
      `To repair orders-r0-s0 before you start a stopped node, diagnose the cluster. Add the volumes of any other nodes: ${DIAGNOSE}`,
    );
  });
});

describe('restore', () => {
  test.each(['quarantine', 'entry'])('mentions a dry run only while the %s has changes', (kind) => {
    const { run, tear, cwd } = cluster();
    tear('n3');
    run('recover copy --apply');
    const [entry = ''] = readdirSync(join(cwd, 'malachi-quarantine'));
    const line = `restore malachi-quarantine${kind === 'entry' ? `/${entry}` : ''}`;

    const preview = run(line);
    expect(preview.parts[0]).toBe('Would restore 1 copy, 20 bytes of log data; this is a dry run.');
    expect(run(preview.next).parts.at(-1)).toMatch(/before you start a stopped node/i);
    expect(run(line).parts[0]).toBe('Nothing to restore: every copy already matches its backup.');
  });

  test('does not count 0 restored copies if the only entry is refused', () => {
    const { run, tear } = cluster();
    tear('n3');
    run('recover copy --apply');
    run('recover copy --prealloc-bytes 4096 --no-quarantine --apply --yes');

    expect(run('restore malachi-quarantine').parts[0]).toBe(
      'No copy would be restored; 1 entry could not be restored.',
    );
  });

  test('has a verdict of one sentence in each state of a plan', () => {
    const { run, at } = cluster();
    rmSync(at('n2/log/orders-r0-s0'), { recursive: true });
    run(DIAGNOSE);
    const verdictOf = (line: string) => run(line).parts[0]?.replace(/\b[\da-f]{16}\b/, 'ID');

    expect(verdictOf('restore plan.json')).toBe(
      'Nothing to undo: plan ID was not applied, or is already undone.',
    );
    run('apply plan.json --apply');
    expect(verdictOf('restore plan.json')).toBe(
      'Undoing plan ID deletes 1 copy that it created; this is a dry run.',
    );
    expect(verdictOf('restore plan.json --apply')).toBe(
      'Undid plan ID and deleted 1 copy that it created: the copies are as they were before this plan.',
    );
  });
});

test('check calls a case in the given directory by that directory, except in JSON', () => {
  const cwd = tempDirectory();
  mkdirSync(join(cwd, 'ci'));
  writeFileSync(join(cwd, 'ci/case.json'), '{"args": ["explain", "torn"], "exit": 1}');

  const text = '1 case: 1 failed.\n\nfailed ci\n  exit code: expected 1, found 0\n';
  expect(malachi(['check', 'ci/'], { cwd }).stdout).toBe(text);
  expect(malachi(['check', '.'], { cwd: join(cwd, 'ci') }).stdout).toBe(text);
  expect(malachi(['check', 'ci', '--json'], { cwd }).stdout).toContain('"name": "."');
});
