/* `--node NAME=DIR` beside targets and with the paths of volumes, and the commands that repeat it. */
import { spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { compare, diagnose, planOverrun, repair } from '../../../src/index.js';
import { unpackOutage } from '../../helpers/advice/real-outages.js';
import { bareEnvironment, bin } from '../../helpers/cli/cli.js';
import { suggestedCommands } from '../../helpers/cli/shell.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { runInOneProcess } from '../../helpers/gate/site.js';
import { N1, N2, N3 } from '../../helpers/raft/real-volumes.js';

/** A cluster with overruns and short copies, on the volumes `v/a`, `v/b` and `v/c`. Its snapshot is `m.json`. */
function outage({ hasRaft }: { hasRaft: boolean }) {
  const cwd = tempDirectory();
  const at = (path: string): string => join(cwd, path);
  const run = (line: string) => {
    const { status, stdout, stderr } = runInOneProcess(line.split(' '), cwd);
    return { status, stdout, text: stderr + stdout };
  };
  unpackOutage('108-1', cwd, true);
  run('metadata --ra-dir v/n1/ra --ra-dir v/n2/ra --ra-dir v/n3/ra --out m.json');
  for (const [index, name] of ['a', 'b', 'c'].entries()) {
    renameSync(at(`v/n${index + 1}`), at(`v/${name}`));
    if (!hasRaft) rmSync(at(`v/${name}/ra`), { recursive: true });
  }
  return { cwd, at, run };
}

const nodes = (a: string, b: string, c: string): string =>
  `--node ${N1}=${a} --node ${N2}=${b} --node ${N3}=${c}`;
const LOGS = nodes('v/a/log', 'v/b/log', 'v/c/log');
const VOLUMES = nodes('v/a', 'v/b', 'v/c');

/** The lost disk may have had the overruns of n1 too, so their seals need a confirmation. */
function planBesideLostDisk(run: (line: string) => { text: string }, inputs: string): void {
  const diagnose = `diagnose ${inputs} --plan-out p.json`;
  const trust = run(diagnose).text.match(/--trust-metadata \S+/g) ?? [];
  run([diagnose, ...trust].join(' '));
}

describe('without Raft state', () => {
  test.each(['plan-overrun', 'settle', 'diagnose', 'compare', 'repair'])(
    '%s takes the names beside the target, and its next commands keep both',
    (command) => {
      const { at, run } = outage({ hasRaft: false });
      symlinkSync('v/b', at('link'));
      const line = `${command} v --metadata m.json`;
      expect(run(line)).toMatchObject({
        status: 2,
        text: expect.stringContaining('--node NAME=DIR') as string,
      });

      const { status, stdout, text } = run(`${line} ${nodes('v/a/log', 'link', at('v/c/'))}`);
      const plain = run(`${command} --metadata m.json ${LOGS}`);

      expect(status, text).toBe(plain.status);
      expect(text).not.toContain('Assuming');
      expect(suggestedCommands(stdout)).not.toEqual([]);
      expect(stdout.replaceAll(/(malachi \S+) v /g, '$1 ')).toBe(plain.stdout);
      for (const next of suggestedCommands(stdout))
        expect(next).toContain(` v --metadata m.json ${LOGS}`);
    },
  );

  test('a plan is made, applied and undone with the printed commands', () => {
    const { run } = outage({ hasRaft: false });
    const follow = (output: string, name: string) => {
      const line = suggestedCommands(output).find((one) => one.startsWith(`malachi ${name} `));
      expect(line, output).toContain(LOGS);
      return run(`${line?.replace('malachi ', '')} --yes`);
    };
    const planned = run(`diagnose v --metadata m.json ${VOLUMES} --plan-out p.json`);
    const applied = follow(planned.stdout, 'apply');
    expect(applied.status, applied.text).toBe(0);
    expect(follow(applied.stdout, 'restore').status).toBe(0);
  });

  test('a remote target may accompany an override', () => {
    const { run } = outage({ hasRaft: false });
    const options = `--metadata m.json --node ${N1}=v/a --node ${N2}=v/b`;
    const { status, text } = run(`diagnose v/a v/b n3:v/c ${options}`);
    expect(status, text).toBe(1);
    expect(text).toContain(`--node ${N1}=v/a/log --node ${N2}=v/b/log`);
  });

  test('the library takes the names beside the target', async () => {
    const { at } = outage({ hasRaft: false });
    const metadata = at('m.json');
    const logs = { [N1]: at('v/a/log'), [N2]: at('v/b/log'), [N3]: at('v/c/log') };
    const volumes = { [N1]: at('v/a'), [N2]: at('v/b'), [N3]: at('v/c') };
    for (const call of [compare, repair]) {
      const { summary } = await call({ metadata, nodes: logs });
      expect(await call({ metadata, nodes: volumes })).toMatchObject({ summary });
      expect(await call({ metadata, nodes: volumes, targets: at('v') })).toMatchObject({ summary });
    }
    const { actions } = await planOverrun({ metadata, nodes: volumes, targets: at('v') });
    expect(actions).toHaveLength(3);
    const { next } = await diagnose({ metadata, nodes: volumes, targets: at('v') });
    expect(next[0]?.command).toContain(`--node ${N1}=${logs[N1]}`);
  });

  test('a backup on a volume stays a node of its own', () => {
    const { at, run } = outage({ hasRaft: false });
    cpSync(at('v/a/log'), at('v/a/log.bak'), { recursive: true });
    const { text } = run('compare v/a --node saved=v/a/log.bak');
    expect(text).toContain('Assuming node name malachi@a.');
    expect(text).toContain('13 segments: 13 identical');
  });

  test('the printed undo and put-back work in sh with odd names and paths', () => {
    const { cwd, at } = outage({ hasRaft: false });
    const inSh = (line: string, ...args: string[]) => {
      const script = `malachi() { '${process.execPath}' '${bin}' "$@" --yes; }\n${line}`;
      const options = { cwd, encoding: 'utf8', env: bareEnvironment } as const;
      const { stdout, stderr } = spawnSync('sh', ['-c', script, 'sh', ...args], options);
      expect((stdout + stderr).replaceAll('\n', '')).not.toMatch(/\p{Cc}/u);
      return stdout;
    };
    const follow = (output: string, name: string): string =>
      inSh(String(suggestedCommands(output).find((one) => one.startsWith(`malachi ${name} `))));
    const directory = "x=\n\u001b'";
    renameSync(at('v'), at(directory));
    writeFileSync(at('m.json'), readFileSync(at('m.json'), 'utf8').replaceAll('malachi@', 'dc=1@'));
    const options = ['a', 'b', 'c'].map(
      (name, index) => `--node=dc=1@n${index + 1}=./${directory}/${name}`,
    );

    const repaired = inSh('malachi repair --metadata m.json --apply "$@"', ...options);
    const undone = follow(repaired, 'restore');

    expect(undone.match(/malachi repair .*/)?.[0].match(/--node /g)).toHaveLength(3);
    expect(follow(undone, 'repair')).toContain('6 intact and 3 repaired');
  });
});

describe('with Raft state', () => {
  test('the path of a volume supplies the metadata', async () => {
    const { at, run } = outage({ hasRaft: true });
    expect(run(`plan-overrun ${VOLUMES}`)).toEqual(run(`plan-overrun ${LOGS}`));

    const { summary } = await diagnose({ targets: at('v') });
    const volumes = { [N1]: at('v/a'), [N2]: at('v/b'), [N3]: at('v/c') };
    expect(await diagnose({ nodes: volumes })).toMatchObject({ summary });
  });

  test.each(['v/a', 'v/a/log'])('%s cannot get another name than its Raft state has', (path) => {
    const { status, text } = outage({ hasRaft: true }).run(`plan-overrun v --node other=${path}`);
    expect(text).toContain(`expected the volume of other, found the Raft directory of ${N1}`);
    expect(status).toBe(2);
  });

  test('a second directory for a node is refused with both paths', () => {
    const { at, run } = outage({ hasRaft: true });
    cpSync(at('v/a/log'), at('saved'), { recursive: true });
    expect(run(`diagnose v --node ${N1}=saved`).text).toContain(
      `malachi: node "${N1}": expected each name once, found it for saved and v/a/log`,
    );
  });

  test.each([VOLUMES, `v/a v/b --node ${N3}=v/c`])(
    'an empty directory is not guessed with %s',
    (inputs) => {
      const { at, run } = outage({ hasRaft: true });
      rmSync(at('v/c'), { recursive: true });
      mkdirSync(at('v/c'));
      const { status, text } = run(`diagnose ${inputs} --plan-out p.json --rebuild-raft`);
      expect([status, text]).toEqual([
        2,
        expect.stringContaining('If it is a volume, add it to the targets'),
      ]);
    },
  );

  test.each([VOLUMES, `v/a v/b --node ${N3}=v/c`])(
    'a missing volume is no log directory with %s',
    (inputs) => {
      const { at, run } = outage({ hasRaft: true });
      rmSync(at('v/c'), { recursive: true });
      const { status, text } = run(`diagnose ${inputs} --plan-out p.json --rebuild-raft`);
      expect([status, text]).toEqual([
        2,
        expect.stringContaining('v/c: no such directory. If it is a volume'),
      ]);
    },
  );

  test('a link to an empty log directory stays that directory', () => {
    const { at, run } = outage({ hasRaft: true });
    rmSync(at('v/c/log'), { recursive: true });
    mkdirSync(at('v/c/log'));
    symlinkSync('c/log', at('v/link'));
    const inputs = `v/a v/b --node ${N3}=v/link`;
    planBesideLostDisk(run, inputs);
    run(`apply p.json ${inputs} --confirm-volume ${N3} --apply --yes`);
    expect(readdirSync(at('v/c/log'))).toContain('bills-r0-s2');
  });

  test('a backup does not take over a volume whose log directory is empty', () => {
    const { at, run } = outage({ hasRaft: true });
    renameSync(at('v/c/log'), at('v/c/log.bak'));
    mkdirSync(at('v/c/log'));
    expect(run('compare v --node old=v/c/log.bak').text).not.toContain(
      'expected the volume of old',
    );
  });

  test('inspect finds the log directory of a volume itself', () => {
    const { at, run } = outage({ hasRaft: true });
    renameSync(at('v/a/log'), at('v/a/data'));
    expect(run(`inspect --node ${N1}=v/a`).status).toBe(run('inspect v/a/data').status);
  });

  test.each([`v/c ${VOLUMES}`, `v --node ${N3}=v/c`, `v/a v/b v/c --node ${N3}=v/c`])(
    'a replaced disk is refilled below log/ with %s',
    (inputs) => {
      const { at, run } = outage({ hasRaft: true });
      rmSync(at('v/c'), { recursive: true });
      mkdirSync(at('v/c'));
      planBesideLostDisk(run, `${inputs} --rebuild-raft`);
      const { status, text } = run(`apply p.json ${inputs} --confirm-volume ${N3} --apply --yes`);
      expect(status, text).toBe(0);
      expect(['log', `ra/${N3}`].filter((path) => !existsSync(at(`v/c/${path}`)))).toEqual([]);
    },
  );
});
