import { execSync } from 'node:child_process';
import { expect, test, describe } from 'vitest';
import { parseResult } from '../../helpers/cli/cli.js';
import { realVolumes } from '../../helpers/raft/real-volumes.js';
import { mkdirSync } from 'node:fs';
import { basename } from 'node:path';
import { copyPath, logPath, Site } from '../../helpers/gate/site.js';
import { frames, type Segment } from '../../helpers/gate/metadata.js';
import { PAIRS } from '../../helpers/disk/directory-pairs.js';

const ACTIVE: Segment = { seq: 0, start: 0, length: null };

describe.each(PAIRS)('volumes with $log', ({ log, named, renameIn }) => {
  /** Three real volumes in `v`, rearranged by a shell script. */
  function arranged(script: string) {
    const { cwd, root, run } = realVolumes('short');
    renameIn(root);
    execSync(named(script), { cwd });
    const inspect = (path: string) => {
      const { status, stdout } = run(`inspect ${path} --json`);
      const { files, errors } = parseResult<{
        files: { path: string }[];
        errors: { message: string }[];
      }>(stdout);
      const roots = new Set(files.map((file) => file.path.split('/').slice(0, -2).join('/')));
      return { status, roots: [...roots], errors: errors.map(({ message }) => message) };
    };
    return { run, inspect };
  }

  test('file commands read a log directory with another name, as 0.2.0 did', () => {
    const { run, inspect } = arranged('mv v/n3/log v/n3/data && cp -r v/n3/data v/n3/data.bak');
    expect(inspect('v/n3')).toEqual({ status: 0, roots: ['v/n3/data'], errors: [] });
    expect(inspect('v').roots).toEqual(['v/n1/log', 'v/n2/log', 'v/n3/data'].map(named));
    for (const command of ['recover', 'dump --limit 1'])
      expect(run(`${command} v/n3`).status).toBe(0);
  });

  test('diagnose reports such a directory, and uses it once it is the target', () => {
    const { run } = arranged('cp -r v/n1/log/orders-r0-s5 v/n3/log && mv v/n3/log v/n3/data');
    const { status, stderr } = run('diagnose v');
    expect(status).toBe(1);
    expect(stderr).toContain(named('v/n3/log has no copies, and v/n3/data was not read'));
    expect(run('diagnose v/n1 v/n2 v/n3/data').stdout).toMatch(/^Healthy/);
  });

  test.each([
    ['log is a backup', 'mv v/n3/log v/n3/log.old', 'To read v/n3/log.old, name that directory'],
    ['log is empty', 'mv v/n3/log v/n3/data && mkdir v/n3/log', 'To read v/n3/data, name'],
    ['two directories qualify', 'mv v/n3/log v/n3/a && cp -r v/n3/a v/n3/b', 'v/n3/a or v/n3/b'],
    ['ra is missing too', 'mv v/n3/log v/n3/data && rm -r v/n3/ra', 'To read v/n3/data, name'],
    ['log is missing', 'rm -r v/n3/log', 'Check that the volume is mounted'],
  ])('inspect reports a volume that it skips because %s', (_, script, remedy) => {
    expect(arranged(script).inspect('v')).toEqual({
      status: 1,
      roots: ['v/n1/log', 'v/n2/log'].map(named),
      errors: [expect.stringMatching(new RegExp(`^v/n3: skipped.*${named(remedy)}`))],
    });
  });

  test.each(['cp -r v/n3/log v/n3/data', 'mkdir v/backup && cp -r v/n3/log v/backup/n3'])(
    'a backup beside live data is neither read nor a finding: %s',
    (script) => {
      const roots = ['v/n1/log', 'v/n2/log', 'v/n3/log'].map(named);
      expect(arranged(script).inspect('v')).toEqual({ status: 0, roots, errors: [] });
    },
  );

  test('recover refuses a volume that has only a backup', () => {
    const { status, stderr } = arranged('mv v/n3/log v/n3/log.bak').run(
      'recover v/n3 --apply --yes',
    );
    expect([status, stderr]).toEqual([2, expect.stringContaining('v/n3: skipped')]);
  });

  test('reads log directories beside their collected Raft directories, as 0.2.0 did', () => {
    const { run, inspect } = arranged(
      'mkdir -p o/ra; for n in n1 n2 n3; do mv v/$n/log o/$n; mv v/$n/ra o/ra/$n; done',
    );
    expect(inspect('o')).toEqual({ status: 0, roots: ['o/n1', 'o/n2', 'o/n3'], errors: [] });
    const { status, stdout } = run(
      named('diagnose o --ra-dir o/ra/n1 --ra-dir o/ra/n2 --ra-dir o/ra/n3'),
    );
    expect([status, stdout]).toEqual([1, expect.stringContaining('orders-r0-s5')]);
  });

  test.each([
    ['touch v/n3/HOLD', 'v', 1],
    ['touch v/n3/HOLD', 'v/n1 v/n2 v/n3', 1],
    ['touch v/n3/replaced', 'v', 1],
    ['echo 16 > v/n3/PG_VERSION', 'v', 2],
  ])('on a replaced disk after %s, diagnose %s exits %i', (script, targets, expected) => {
    const { run } = arranged(`rm -r v/n3 && mkdir v/n3 && ${script}`);
    expect(run(`diagnose ${targets}`).status).toBe(expected);
  });

  describe.each(['local', 'remote'])('a %s node with one active segment', (access) => {
    function single() {
      const site = new Site(['n1']);
      site.writeRaft([ACTIVE]);
      site.write(logPath('n1', ACTIVE), frames(0, 5));
      renameIn(site.at('v'));
      const run = (command: string) =>
        site.run(`${command} ${access === 'local' ? 'v/n1' : site.remoteTargets}`);
      expect(run('diagnose').status).toBe(0);
      return { site, run };
    }

    test.each(['diagnose', 'plan-overrun', 'settle', 'inspect'])(
      '%s does not succeed after the log directory was renamed',
      (command) => {
        const { site, run } = single();
        site.move(named('v/n1/log'), named('v/n1/log.old'));
        mkdirSync(site.at(named('v/n1/log')));
        const { status, stdout, stderr } = run(command);
        expect([1, 2]).toContain(status);
        expect(stderr).toContain(named('v/n1/log.old'));
        expect(stdout).not.toContain('Healthy');
      },
    );

    test('a copy that was copied into itself is named, and the advice restores it', () => {
      const { site, run } = single();
      const copy = named(copyPath('n1', ACTIVE));
      const inner = `${copy}/${basename(copy)}`;
      site.move(copy, 'moving');
      site.move('moving', inner);
      for (const command of ['inspect', 'diagnose'])
        expect(run(command)).toMatchObject({
          status: 1,
          stderr: expect.stringContaining(inner) as string,
        });
      execSync(`mv ${inner}/* ${copy}`, { cwd: site.cwd });
      expect(run('diagnose').status).toBe(0);
    });
  });

  test('inspect reads a log file that was collected together with its format marker', () => {
    const { inspect } = arranged(
      'mkdir -p case/n1 && cp v/n1/log/orders-r0-s5/*.log case/n1 && echo format=1 > case/n1/malachi.format',
    );
    expect(inspect('case')).toEqual({ status: 0, roots: ['case'], errors: [] });
  });

  test('inspect does not succeed if the only log files lie deeper than it searches', () => {
    const { inspect } = arranged(
      'mkdir -p e/log/a && mv v e/log/a && echo format=1 > e/log/malachi.format',
    );
    expect(inspect('e')).toEqual({
      status: 1,
      roots: [],
      errors: [expect.stringContaining(named('e/log/a/v/n1/log/'))],
    });
  });

  test('recover does not change a volume that lies deeper than its peers', () => {
    const { run } = arranged('mv v/n3 old && mkdir v/n3 && mv old v/n3');
    const { status, stderr } = run('recover v/n1 v/n2 v/n3 --apply --yes');
    expect([status, stderr]).toEqual([2, expect.stringContaining('name v/n3/old')]);
    expect(run('recover v/n1 v/n2 v/n3/old --apply --yes').status).toBe(0);
  });

  test.each(['recover', 'reindex', 'dump --limit 1', 'plan-overrun'])(
    '%s names a backup that it passes over',
    (command) => {
      const { run } = arranged('cp -r v/n3 v/n3.bak');
      expect(run(`${command} v`).stderr).toContain('Found but not read: v/n3.bak.');
    },
  );

  test.each([
    ['cp -r v/n1 v/n1-restored && mv v/n1 v/n1-failed', 'n1-failed and n1-restored'],
    [
      'mkdir v/n1-restored && cp -r v/n1/log v/n1-restored && mv v/n1 v/n1-failed',
      'n1-failed and n1-restored',
    ],
    ['cp -r v/n1 v/n1-new', 'n1 and n1-new'],
    ['cp -r v/n1 v/n1-failed && rm -r v/n1/ra', 'n1 and n1-failed'],
  ])('after %s, inspect reads both volumes and settle names them', (script, names) => {
    const { run, inspect } = arranged(script);
    expect(inspect('v').roots).toHaveLength(4);
    const { status, stderr } = run('settle v --apply --yes');
    expect([status, stderr]).toEqual([2, expect.stringContaining(names)]);
  });

  test.each([
    'mv v/n3/log v/n3/log-ssd && ln -s log-ssd v/n3/log',
    'mv v/n3 v/n3-ssd && ln -s n3-ssd v/n3',
    'mkdir v/ssd && mv v/n3/log v/ssd/n3 && ln -s ../ssd/n3 v/n3/log',
  ])('reads the destination of a link once, without a remark: %s', (script) => {
    const { run } = arranged(script);
    const plain = arranged('true');
    for (const line of ['inspect v', 'plan-overrun v']) expect(run(line)).toEqual(plain.run(line));
  });

  test('accepts a spare disk with a backup only if every node has its volume', () => {
    const spare = 'mkdir -p v/n4/backup && cp -r v/n3/log v/n4/backup';
    expect(arranged(spare).run('plan-overrun v').status).toBe(0);
    const { status, stderr } = arranged(`${spare} && rm -r v/n3`).run('plan-overrun v');
    expect([status, stderr]).toEqual([
      2,
      expect.stringContaining('found one inside, in v/n4/backup'),
    ]);
  });

  test('allows no start and no rebuild with segments beside the Raft directory', () => {
    const { run } = arranged('mv v/n3/log/* v/n3 && rmdir v/n3/log');
    for (const options of [
      '',
      ' --plan-out plan.json --rebuild-raft',
      ' --plan-out plan.json --salvage-raft',
    ]) {
      const { status, stderr } = run(`diagnose v${options}`);
      expect([status, stderr]).toEqual([
        2,
        expect.stringContaining(`create v/n3/${log}, and move`),
      ]);
    }
    expect(run('diagnose v --ra-dir v/n1 --ra-dir v/n2 --ra-dir v/n3').status).toBe(1);
  });

  test('leads from a segment directory to a command that works', () => {
    const { run } = arranged('true');
    const { status, stderr } = run(`settle v/n1/${log}/orders-r0-s0`);
    const [, root, option] = /Give (\S+) as the target.* (--segment \S+)/.exec(stderr) ?? [];
    expect([status, run(`settle ${root} ${option} --partial`).status]).toEqual([2, 0]);
  });
});
