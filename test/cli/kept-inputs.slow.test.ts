/* Calls each command that prints advice on a real outage, with every way to give its inputs. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { unpackCurrent } from '../helpers/advice/current-volumes.js';
import { corrupt } from '../helpers/clusters/small-cluster.js';
import { logName } from '../helpers/clusters/log-files.js';
import { outputOf, runInOneProcess } from '../helpers/gate/site.js';
import { adviceFaults } from '../helpers/printed/check-advice.js';
import { printedLines } from '../helpers/printed/printed-lines.js';

const HOSTS = ['n1', 'n2', 'n3'];
const nodeOf = (host: string): string => `malachi@malachi${host.slice(1)}`;
const each = (words: (host: string) => string): string => HOSTS.map(words).join(' ');

/** The words that replace the placeholders of a call. `%` is the working directory. */
interface Inputs {
  readonly TARGETS: string;
  readonly METADATA: string;
  readonly QUARANTINE: string;
  /** The same volumes, for `scrub`. Only local volumes have this form. */
  readonly NODES?: string;
}

const OPTIONS = { METADATA: '--metadata now.json', QUARANTINE: '--quarantine %/kept' };
const IN_FILE = { METADATA: '', QUARANTINE: '' };
const LOCAL_FILE = { TARGETS: '--cluster local.json', NODES: '--cluster local.json' };
const HOST_OPTIONS = '--sudo --remote-program /opt/kit/malachi --timeout 10m --parallel 2';

const WAYS: Record<string, Inputs> = {
  targets: {
    ...OPTIONS,
    TARGETS: 'v',
    NODES: each((host) => `--node ${nodeOf(host)}=v/${host}/log`),
  },
  'a cluster file': { ...LOCAL_FILE, ...IN_FILE },
  'options that override a cluster file': {
    ...LOCAL_FILE,
    METADATA: '--metadata other.json',
    QUARANTINE: '--quarantine other',
  },
  'remote targets': {
    ...OPTIONS,
    TARGETS: `${each((host) => `${host}:%/v/${host}`)} ${HOST_OPTIONS}`,
  },
  'a cluster file with hosts': { ...IN_FILE, TARGETS: `--cluster remote.json ${HOST_OPTIONS}` },
};

const SETTLE = 'settle TARGETS METADATA QUARANTINE';
const REPAIR = 'repair TARGETS METADATA QUARANTINE';
const RECOVER = 'recover v/n1/log v/n2/log v/n3/log QUARANTINE';
const UNDO_RUN = 'restore TARGETS QUARANTINE --run RUN';
const PLAN = 'plan.json TARGETS QUARANTINE';

/** Each call, with one of the commands that it prints. Every change is undone. `RUN` is the last run. */
const CALLS = [
  ['inspect TARGETS', 'diagnose'],
  ['plan-overrun TARGETS METADATA', 'settle'],
  ['compare TARGETS METADATA', 'diagnose'],
  ['diagnose TARGETS METADATA --steps', 'diagnose'],
  ['report TARGETS METADATA --out report.html --json', 'diagnose'],
  [SETTLE, 'settle'],
  [`${SETTLE} --batch-size 1 --apply --yes`, 'settle'],
  ['quarantine prune TARGETS QUARANTINE --run RUN', 'quarantine'],
  [UNDO_RUN, 'restore'],
  [`${UNDO_RUN} --apply --yes`, 'diagnose'],
  [`${SETTLE} --apply --yes --json`, 'restore'],
  [`${UNDO_RUN} --apply --yes`, 'diagnose'],
  ['diagnose TARGETS METADATA --plan-out plan.json --json', 'apply'],
  [`apply ${PLAN}`, 'apply'],
  [`apply ${PLAN} --apply --yes --json`, 'restore'],
  [`restore ${PLAN}`, 'restore'],
  [`restore ${PLAN} --apply --yes`, 'diagnose'],
] as const;

const LOCAL_CALLS = [
  ['scrub NODES METADATA QUARANTINE --state state', 'explain'],
  [REPAIR, 'repair'],
  [`${REPAIR} --apply --yes`, 'diagnose'],
  [`${UNDO_RUN} --apply --yes`, 'repair'],
  [RECOVER, 'recover'],
  [`${RECOVER} --apply --yes`, 'restore'],
] as const;

/** The outage has three overruns and a short copy. This adds a corrupt record and a torn tail. */
function prepareOutage(): string {
  const cwd = unpackCurrent('outages/013-cut');
  const edit = (path: string, change: (bytes: Buffer) => Buffer): void =>
    writeFileSync(join(cwd, path), change(readFileSync(join(cwd, path))));
  edit(`v/n2/log/orders-r0-s0/${logName(0)}`, (bytes) => corrupt(bytes, 60));
  edit(`v/n3/log/orders-r0-s1/${logName(32)}`, (bytes) => bytes.subarray(0, 3500));

  for (const file of ['now.json', 'other.json'])
    runInOneProcess(
      `metadata ${each((it) => `--ra-dir v/${it}/ra`)} --out ${file}`.split(' '),
      cwd,
    );
  const byNode = (value: (host: string) => unknown) =>
    Object.fromEntries(HOSTS.map((host) => [nodeOf(host), value(host)]));
  const local = {
    nodes: byNode((host) => join(cwd, 'v', host, 'log')),
    metadata: ['now.json'],
    quarantine: join(cwd, 'kept'),
  };
  writeFileSync(join(cwd, 'local.json'), JSON.stringify(local));
  const remote = { ...local, hosts: byNode((ssh) => ({ ssh })) };
  writeFileSync(join(cwd, 'remote.json'), JSON.stringify(remote));
  return cwd;
}

it.each(Object.entries(WAYS))('every printed command keeps the inputs from %s', (_, inputs) => {
  const cwd = prepareOutage();
  const values: Record<string, string> = { ...inputs, RUN: '' };
  for (const [call, next] of [...CALLS, ...(inputs.NODES ? LOCAL_CALLS : [])]) {
    const line = call.replace(/\b[A-Z]{3,}\b/g, (name) => values[name] ?? name);
    const argv = line.replaceAll('%', cwd).trim().split(/ +/);
    const output = runInOneProcess(argv, cwd);

    expect(printedLines(output).join('\n'), `${line}\n${outputOf(output)}`).toContain(
      `malachi ${next} `,
    );
    expect.soft(adviceFaults(argv, output, { cwd }), line).toEqual([]);
    const [run] = /\d{8}-\d{6}-[\da-f]{6}/.exec(output.stdout) ?? [];
    if (run !== undefined) values['RUN'] = run;
  }
});
