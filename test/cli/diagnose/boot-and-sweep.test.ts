/* The advice on what the boot checks refuse and the orphan sweep deletes, on volumes that the current server wrote. */
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Console } from '../../helpers/advice/console.js';
import { unpackCurrent } from '../../helpers/advice/current-volumes.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { runInOneProcess } from '../../helpers/gate/site.js';
import { holdOpen } from '../../helpers/operations/running-nodes.js';
import { findFile } from '../../helpers/raft/volumes.js';

interface Result {
  readonly status: number;
  readonly next: readonly { readonly command: string }[];
  readonly steps: readonly {
    readonly kind: string;
    readonly commands: readonly string[];
    readonly choices?: readonly { readonly commands: readonly string[] }[];
  }[];
  readonly unlisted_folders?: readonly { readonly node: string; readonly path: string }[];
}

const HOSTS = ['n1', 'n2', 'n3'];
const COPY = 'cp -a orders-r0-s0 old-orders-r0-s0';
const MOVE = /\bmv \S*\/old-orders-r0-s0 /;

const shell = new Console();
beforeAll(() => shell.open());
afterAll(() => shell.close());

function onOneLine({
  status,
  stdout,
}: {
  readonly status: number | null;
  readonly stdout: string;
}) {
  return { status, text: stdout.replace(/\s+/g, ' ') };
}

function cluster(name: string, access = 'local') {
  const cwd = unpackCurrent(`boot/${name}`);
  const at = (path: string): string => join(cwd, path);
  const write = (path: string, text: string | Uint8Array): void => writeFileSync(at(path), text);
  const targets = access === 'local' ? ['v'] : HOSTS.map((host) => `${host}:${at(`v/${host}`)}`);
  const run = (line: string) => onOneLine(shell.runAny(line, cwd));
  const diagnose = (...options: string[]) =>
    runInOneProcess(['diagnose', ...targets, ...options], cwd);

  return {
    at,
    write,
    run,
    change: (host: string, line: string) =>
      expect(run(`cd v/${host}/log && ${line}`).status).toBe(0),
    start: (hosts: readonly string[]) =>
      holdOpen(
        { at, write },
        hosts.map((host) => findFile(at(`v/${host}/ra`), '.wal')),
      ),
    diagnose: (...options: string[]) => onOneLine(diagnose(...options)),
    json: (): Result => {
      const { status, stdout } = diagnose('--json');
      expect(schemaViolations(stdout)).toEqual([]);
      return { ...(JSON.parse(stdout) as Result), status };
    },
  };
}

describe.each(['local', 'remote'])('with %s volumes', (access) => {
  test('the first advice moves a prefixed copy off its node, and leaves a healthy cluster', () => {
    const { change, diagnose, json, run } = cluster('healthy', access);
    change('n2', COPY);

    const { status, next, steps } = json();
    const commands = next.map(({ command }) => command);
    expect(status).toBe(1);
    expect(commands).toEqual([
      expect.stringMatching(MOVE),
      expect.stringContaining('--salvage-raft'),
    ]);
    expect(steps[0]?.choices?.[0]?.commands.join(' ')).toMatch(MOVE);
    expect(diagnose().text).toMatch(/Do not start any node.* mv .*alternatively, plan a salvage/);

    expect(run(`${commands[0]}`)).toEqual({
      status: 0,
      text: expect.stringMatching(/^Healthy/) as string,
    });
  });

  test('the only advice for running nodes is the move, because a refresh would change nothing', () => {
    const { change, diagnose, json, run, start } = cluster('healthy', access);
    change('n2', COPY);
    start(HOSTS);

    const commands = json().next.map(({ command }) => command);
    expect(commands).toEqual([expect.stringMatching(MOVE)]);
    expect(diagnose().text).toMatch(/^Do not stop a node yet\..* Review old-orders-r0-s0/);

    expect(run(`${commands[0]}`)).toEqual({
      status: 0,
      text: expect.stringMatching(/^Healthy/) as string,
    });
  });

  test.each([[[]], [['n1', 'n3']], [HOSTS]])(
    'reports folders with segment names while %j run',
    (running: string[]) => {
      const { change, diagnose, json, start } = cluster('healthy', access);
      change('n2', 'mkdir notes-r0-s0 saved-r0-s0 && echo text >notes-r0-s0/notes.txt');
      change('n2', 'cp -a orders-r0-s0 saved-r0-s0/');
      if (running.length > 0) start(running);

      const { status, steps, unlisted_folders: folders } = json();
      expect(status).toBe(1);
      expect(steps.map(({ kind }) => kind)).toEqual(['look', 'diagnose']);
      expect(folders).toEqual(
        ['notes-r0-s0', 'saved-r0-s0'].map((name) => ({
          node: 'malachi@malachi2',
          path: expect.stringContaining(`v/n2/log/${name}`) as string,
        })),
      );
      expect(diagnose().text).toMatch(
        /^(?!Healthy).*sweep will delete \S*notes-r0-s0 .*saved-r0-s0/,
      );

      change('n2', 'mv notes-r0-s0 saved-r0-s0 ..');
      expect(diagnose().text).toMatch(running.length === 2 ? /^Wait: .* failover/ : /^Healthy/);
    },
  );

  test('mentions directories that have only markers or sidecars, beside serving peers', () => {
    const { change, diagnose, start } = cluster('healthy', access);
    change('n2', 'mkdir a-r0-s0 b-r0-s0 && touch a-r0-s0/SETTLED && cp orders-r0-s0/*.idx b-r0-s0');
    change('n1', 'mkdir c-r0-s0 && touch c-r0-s0/SEALED');
    start(['n1', 'n3']);
    expect(diagnose().text).toMatch(/sweep will delete \S*a-r0-s0 .*b-r0-s0 .*c-r0-s0 /);
  });

  test('stays healthy with empty directories, and with names that the sweep keeps', () => {
    const { change, diagnose } = cluster('healthy', access);
    change('n2', 'mkdir old lost+found orders-r0-s8 orders-r0-s9 pay-r0-s0/notes');
    change('n2', 'cp -a orders-r0-s0 orders-r0-s0.bak && cp -a orders-r0-s0 old/');
    change('n2', 'touch orders-r0-s9/00000000000000000000.manifest.tmp');

    const { status, text } = diagnose();
    expect(status).toBe(0);
    expect(text).toMatch(/^Healthy(?!.*sweep)/);
  });
});

test.each(['SEALED', '00000000000000000000.idx', '00000000000000000000.log'])(
  'advises the move of an unlisted directory that has only %s',
  (file) => {
    const { change, json } = cluster('healthy');
    change('n2', `mkdir old-orders-r0-s0 && touch old-orders-r0-s0/${file}`);
    expect(json().next[0]?.command).toMatch(MOVE);
  },
);

test.each([
  ['every node', 'healthy', HOSTS, COPY],
  ['the only node', 'single', ['n1'], 'cp -a t-r0-s0 old-t-r0-s0'],
])('advises the move of a copy on %s before a salvage', (_, name, hosts, line) => {
  const { change, diagnose } = cluster(name);
  for (const host of hosts) change(host, line);

  const { status, text } = diagnose();
  expect(status).toBe(1);
  expect(text).toMatch(/look like copies of listed segments.* mv .*--salvage-raft/);
});

test('prints no move for a directory that matches no listed segment, but says that it may be a manual copy', () => {
  const { change, diagnose } = cluster('single');
  change('n1', 'cp -a t-r0-s1 old-t-r0-s0');

  const { status, text } = diagnose();
  expect(status).toBe(1);
  expect(text).toMatch(/is a manual copy, move it out.*--salvage-raft/);
  expect(text).not.toContain(' mv ');
});

test.each([
  ['every node', []],
  ['one node', ['n1', 'n2']],
])(
  'advises no move of live segments that old Raft state omits, and that %s has',
  (_, swept: string[]) => {
    const { change, diagnose } = cluster('old-raft');
    for (const host of swept) change(host, 'rm -r late-r0-s0 orders-r0-s3 pay-r0-s3');

    const { status, text } = diagnose();
    expect(status).toBe(1);
    expect(text).toMatch(
      /Do not start any node.*late-r0-s0, orders-r0-s3 and pay-r0-s3.*--salvage-raft/,
    );
    expect(text).not.toMatch(/ mv |manual copy/);
  },
);

test('a single node is healthy once its malformed cluster marker is moved away', () => {
  const { change, diagnose, write } = cluster('single');
  write('v/n1/log/malachi.cluster', 'cluster=malachi_log\r\n');
  expect(diagnose()).toEqual({
    status: 1,
    text: expect.stringMatching(
      /malachi.cluster: .*Move the file out of the log directory/,
    ) as string,
  });

  change('n1', 'mv malachi.cluster ..');
  expect(diagnose()).toEqual({ status: 0, text: expect.stringMatching(/^Healthy/) as string });
});

test('accepts CRLF in the other markers, but no blank line in the cluster marker', () => {
  const { diagnose, write } = cluster('healthy');
  write('v/n2/log/malachi.incarnation', '12\r\n');
  write('v/n3/log/malachi.format', 'format = 2\r\nwritten_by=0.28.4\r\nrequires=0.24.0\r\n');
  expect(diagnose().status).toBe(0);

  write('v/n1/log/malachi.cluster', 'cluster=malachi_log\n\n');
  expect(diagnose()).toEqual({
    status: 1,
    text: expect.stringContaining('will not start') as string,
  });
});

test('a node that exited 78 without its Raft state gets both settings', () => {
  const { text } = cluster('refused').diagnose('--steps');
  expect(text).toContain('MALACHI_ADOPT_ORPHANED_LOG_DIR=true');
  expect(text).toContain('MALACHI_RETENTION_ORPHAN_SWEEP=report');
});

test.each([
  ['beside those of the volumes', 'cp -a v copies'],
  ['instead of those', 'cp -a v copies && rm -r v/*/ra'],
])('still asks for a refresh if copies of the Raft directories are given %s', (_, copy) => {
  const { change, run, start } = cluster('healthy');
  change('n2', COPY);
  start(HOSTS);
  run(copy);

  const options = HOSTS.map(
    (host, at) => `--node malachi@malachi${at + 1}=v/${host}/log --ra-dir copies/${host}/ra`,
  );
  const { text } = run(`malachi diagnose --running ${options.join(' ')}`);

  expect(text).toMatch(/Refresh the metadata.* malachi metadata --url /);
});

test('says when the sweep of a running node begins', () => {
  const { diagnose, start } = cluster('expired');
  start(HOSTS);
  expect(diagnose().text).toMatch(
    /a new segment can get the name.*about 10 minutes after its start/,
  );
});

test.each(['SEALED', 'SETTLED'])('does not warn about a leftover that has only %s', (marker) => {
  const { change, json } = cluster('expired');
  change('n3', `rm size-r0-s0/* && touch size-r0-s0/${marker}`);
  expect(json().unlisted_folders).toBeUndefined();
});

test('a returning node keeps only the leftovers that its sweep deletes', () => {
  const { at, diagnose, json, run, start } = cluster('expired');
  start(['n1', 'n2']);
  const { steps, unlisted_folders: folders } = json();
  expect(folders).toBeUndefined();

  const moves = steps
    .flatMap(({ commands }) => commands)
    .filter((line) => /^(mkdir|mv) /.test(line));
  expect(run(moves.join(' && ')).status).toBe(0);
  expect(diagnose().text).toContain('malachi3 can start');

  const live = readdirSync(at('v/n1/log'));
  const leftovers = readdirSync(at('v/n3/log')).filter((name) => !live.includes(name));
  expect(leftovers.join(' ')).toBe(
    'head-r0-s0 head-r0-s1 over-r0-s0 over-r0-s1 purged-r0-s0 size-r0-s0 size-r0-s1',
  );
});
