/* The rules of the write gate that are not a cell of its table. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, cpSync, readFileSync } from 'node:fs';
import { describe, expect, onTestFinished, test } from 'vitest';
import { bareEnvironment, bin } from '../helpers/cli/cli.js';
import { contentState } from '../helpers/disk/tree-state.js';
import { BEYOND_SEAL, damagedSite, HAZARDS, LOG, SEALED } from '../helpers/gate/hazards.js';
import { frames, type Segment } from '../helpers/gate/metadata.js';
import { LOCAL, logPath, METADATA, REMOTE, Site } from '../helpers/gate/site.js';
import { findFile, goldenCase, nodeName, VOLUMES } from '../helpers/raft/volumes.js';

const ACTIVE: Segment = { ...SEALED, length: null };
const TRUST = '--trust-metadata orders-r0-s0';
const WHERE = [
  ['local', LOCAL],
  ['remote', REMOTE],
] as const;

type Steps = (site: Site, cluster: string, options: string) => unknown;

/** The routes that take a seal from `metadata.json`. `options` go to the step that accepts them. */
const SEAL_ROUTES = {
  settle: (site, cluster, options) => site.run(`settle ${cluster} ${METADATA} ${options}`),
  'a saved batch': (site, cluster, options) =>
    site.run(`settle --plan batch.json ${cluster} ${options}`),
  'a plan': (site, cluster, options) => {
    site.run(
      `diagnose ${cluster} ${METADATA} ${options.replace('--apply', '--plan-out plan.json')}`,
    );
    site.run(`apply plan.json ${cluster} --apply`);
  },
} satisfies Record<string, Steps>;

/** Unchanged files alone would also follow from a usage error. */
function expectRefusal(site: Site, line: string, code: string, status = 4): void {
  const { stdout, ...result } = site.run(`${line} --json`);
  const codes = [...stdout.matchAll(/"code": ?"(\w+)"/g)].map(([, found]) => found);
  expect([result.status, ...new Set(codes)], result.stderr).toEqual([status, code]);
}

/** Real volumes in `v`. */
function goldenSite(name: string): Site {
  const site = new Site();
  site.remove('v');
  for (const volume of VOLUMES)
    cpSync(`${goldenCase(name)}/${volume}`, site.at(`v/${volume}`), { recursive: true });
  const byNode = (value: (volume: string) => unknown) =>
    Object.fromEntries(VOLUMES.map((volume) => [nodeName(volume), value(volume)]));
  const nodes = byNode((volume) => site.at(`v/${volume}/log`));
  site.write('local.json', JSON.stringify({ nodes }));
  site.write('remote.json', JSON.stringify({ nodes, hosts: byNode((ssh) => ({ ssh })) }));
  return site;
}

describe.each(WHERE)('%s volumes', (where, cluster) => {
  describe.each(Object.entries<Steps>(SEAL_ROUTES))('%s', (_, steps) => {
    test('settles log directories with a correct snapshot and no Raft state', () => {
      const site = damagedSite('no Raft', 'overrun');
      site.saveBatch(`${cluster} ${METADATA}`);
      steps(site, cluster, '--apply');
      expect(site.read(LOG)).toEqual(frames(0, 5));
    });

    test('settles a copy whose node has missed the seal', () => {
      const site = damagedSite('default', 'overrun');
      site.writeRaft([ACTIVE], ['n1']);
      site.saveBatch(`${cluster} ${METADATA}`);
      steps(site, cluster, '--apply');
      expect(site.read(LOG)).toEqual(frames(0, 5));
    });

    test.each(['longer seal in Raft mounted later', 'successor starts after the seal'] as const)(
      '--trust-metadata overrides: %s',
      (hazard) => {
        const site = damagedSite('no Raft', 'overrun');
        site.saveBatch(`${cluster} ${METADATA}`);
        HAZARDS[hazard].begin(site);
        steps(site, cluster, `${TRUST} --apply`);
        expect(site.read(LOG)).toEqual(frames(0, 5));
      },
    );
  });

  describe('a batch on one node', () => {
    const n1 = (site: Site): string =>
      where === 'local' ? '--node malachi@n1=v/n1/log' : `n1:${site.at('v/n1')}`;

    test.each([
      ['settles a segment that the node lists as active', [ACTIVE], 5],
      ['settles a segment that the node does not list', [], 5],
      ['refuses a segment of which the node has a longer seal', [{ ...SEALED, length: 8 }], 8],
    ])('%s', (_, ownState, records) => {
      const site = damagedSite('default', 'overrun');
      site.saveBatch(cluster);
      site.writeRaft(ownState, ['n1']);
      site.run(`settle --plan batch.json ${n1(site)} --apply`);
      expect(site.read(LOG)).toEqual(frames(0, records));
    });
  });

  test('a batch protects an overrun if another host has records after lost pages', () => {
    const site = damagedSite('default', 'overrun');
    const lostPages = Buffer.alloc(200_000);
    const follower = Buffer.concat([frames(0, 5), lostPages, frames(900, 903), lostPages]);
    site.write(logPath('n2', SEALED), follower);
    site.saveBatch(`${cluster} ${METADATA}`);
    expectRefusal(site, 'settle v/n1 --plan batch.json --apply', 'EMETADATA');
    expect(site.read(LOG)).toEqual(frames(0, 8));
  });

  test('a refused copy does not keep another copy from being settled', () => {
    const site = damagedSite('no Raft', 'overrun');
    const other: Segment = { seq: 1, start: 5, length: 5 };
    const last: Segment = { seq: 2, start: 13, length: null };
    for (const host of site.hosts) site.write(logPath(host, other), frames(5, 13));
    site.writeMetadata([SEALED, other]);
    site.saveBatch(`${cluster} ${METADATA}`);
    site.writeRaft([SEALED, { ...other, length: 8 }, last]);
    const { status } = site.run(`settle --plan batch.json ${cluster} --apply`);
    expect(site.read(LOG)).toEqual(frames(0, 5));
    expect(site.read(logPath('n1', other))).toEqual(frames(5, 13));
    expect(status).toBe(4);
  });

  test.each(['longer seal in Raft mounted later', 'successor starts after the seal'] as const)(
    'plan-overrun lists no action for a refused copy: %s',
    (hazard) => {
      const site = damagedSite('no Raft', 'overrun');
      HAZARDS[hazard].begin(site);
      const { status, stdout } = site.run(`plan-overrun ${cluster} ${METADATA} --json`);
      expect(JSON.parse(stdout)).toMatchObject({ actions: [] });
      expect(stdout).toContain('orders-r0-s0');
      expect(status).not.toBe(0);
    },
  );

  test("refuses a batch with a deposed leader's seal on real volumes", () => {
    const site = goldenSite('overwritten');
    cpSync(`${goldenCase('tail')}/expected-with-tail.json`, site.at('metadata.json'));
    for (const volume of VOLUMES) site.move(`v/${volume}/ra`, `raft/${volume}`);
    // The successor on disk contradicts this seal too. A batch does not record the option.
    site.saveBatch(`${cluster} ${METADATA} --trust-metadata orders-r0-s1`);
    expect(JSON.parse(site.read('batch.json').toString())).not.toMatchObject({ actions: [] });
    for (const volume of VOLUMES) site.move(`raft/${volume}`, `v/${volume}/ra`);
    const before = contentState(site.at('v'));
    expectRefusal(site, `settle --plan batch.json ${cluster} --apply`, 'EMETADATA');
    expect(contentState(site.at('v'))).toEqual(before);
  });

  test('apply checks the volumes that it changes, and not the copy on which the plan was made', () => {
    const site = damagedSite('default', 'overrun');
    cpSync(site.at('v'), site.at('rehearsal'), { recursive: true, preserveTimestamps: true });
    site.run('diagnose rehearsal --plan-out plan.json');
    const undo = HAZARDS['longer seal in Raft'].begin(site);
    expectRefusal(site, `apply plan.json ${cluster} --apply`, 'EOUTDATED');
    expect(site.read(LOG)).toEqual(frames(0, 8));
    undo();
    site.run(`apply plan.json ${cluster} --apply`);
    expect(site.read(LOG)).toEqual(frames(0, 5));
  });
});

test('settles a correct batch on the real volume of one lagging node', () => {
  const site = goldenSite('lagging');
  const log = (volume: string, segment: string): string =>
    findFile(site.at(`v/${volume}/log/orders-r0-${segment}`), '.log');
  const sealed = readFileSync(log('n1', 's1'));
  site.write(log('n3', 's1').slice(site.cwd.length), sealed);
  appendFileSync(log('n3', 's1'), readFileSync(log('n1', 's2')));
  site.saveBatch(LOCAL);
  site.run(`settle --plan batch.json --node ${nodeName('n3')}=v/n3/log --apply`);
  expect(readFileSync(log('n3', 's1'))).toEqual(sealed);
});

test('refuses a batch that was planned from inventories, which have no Raft state', () => {
  const site = damagedSite('default', 'overrun');
  HAZARDS['longer seal in Raft'].begin(site);
  for (const host of site.hosts)
    site.write(`${host}.json`, site.run(`inventory --node malachi@${host}=v/${host}/log`).stdout);
  site.saveBatch(`${site.hosts.map((host) => `--inventory ${host}.json`).join(' ')} ${METADATA}`);
  expect(JSON.parse(site.read('batch.json').toString())).toMatchObject({ actions: [{}] });
  expectRefusal(site, 'settle v --plan batch.json --apply', 'EMETADATA');
  expect(site.read(LOG)).toEqual(frames(0, 8));
});

test.each(['longer seal in Raft mounted later', 'successor starts after the seal'] as const)(
  'settle --partial on one volume refuses: %s',
  (hazard) => {
    const site = damagedSite('no Raft', 'overrun');
    const line = `settle --node malachi@n1=v/n1/log --partial ${METADATA} --apply`;
    const undo = HAZARDS[hazard].begin(site);
    expectRefusal(site, line, 'EMETADATA');
    expect(site.read(LOG)).toEqual(frames(0, 8));
    undo();
    site.run(line);
    expect(site.read(LOG)).toEqual(frames(0, 5));
  },
);

test('settle refuses a seal of a segment that --ra-dir shows to be active', () => {
  const site = damagedSite('Raft elsewhere', 'overrun');
  const nodes = site.hosts.map(
    (host) => `--node malachi@${host}=v/${host}/log --ra-dir raft/${host}`,
  );
  const line = `settle ${nodes.join(' ')} ${METADATA} --apply`;
  site.writeRaft([ACTIVE]);
  expectRefusal(site, line, 'EMETADATA');
  expect(site.read(LOG)).toEqual(frames(0, 8));
  site.writeRaft([SEALED]);
  site.run(line);
  expect(site.read(LOG)).toEqual(frames(0, 5));
});

test('repair does not copy records beyond a seal that only the nodes know', () => {
  const site = damagedSite('default', 'overrun');
  site.writeMetadata([ACTIVE]);
  expectRefusal(site, `repair v ${METADATA} --apply`, 'EMETADATA', 1);
  for (const host of ['n2', 'n3']) expect(site.read(logPath(host, SEALED))).toEqual(frames(0, 5));
});

test('repair --trust-metadata overrides a longer seal in the Raft state', () => {
  const site = damagedSite('default', 'corrupt overrun');
  HAZARDS['longer seal in Raft'].begin(site);
  site.run(`repair v ${METADATA} ${TRUST} --apply`);
  expect(site.read(LOG)).toEqual(frames(0, 5));
});

test('the printed undo command restores a remote node whose log directory is a link', () => {
  const site = damagedSite('linked log', 'overrun');
  const logs = [LOG, logPath('n2', SEALED)];
  appendFileSync(site.at(logPath('n2', SEALED)), BEYOND_SEAL);
  const { stdout } = site.run(`settle ${site.remoteTargets} --trust-metadata orders-r0-s0 --apply`);
  for (const log of logs) expect(site.read(log)).toEqual(frames(0, 5));
  site.run(String(/^ +malachi (restore .*)$/m.exec(stdout)?.[1]));
  for (const log of logs) expect(site.read(log)).toEqual(frames(0, 8));
});

/**
 * Runs `settle` on a terminal. Confirms the first prompt after `meanwhile`, and declines any other.
 *
 * @returns the exit code, and the text after the last prompt. Only `--json` has error codes, and it does not prompt.
 */
async function settleWithPrompt(site: Site, meanwhile: () => unknown) {
  const line = `"${process.execPath}" "${bin}" settle v ${METADATA} --apply`;
  const env = { ...bareEnvironment, TERM: 'dumb', SHELL: '/bin/sh' };
  const terminal = spawn('script', ['-qec', line, '/dev/null'], { cwd: site.cwd, env });
  onTestFinished(() => void terminal.kill());
  let screen = '';
  let prompts = 0;
  terminal.stdout.on('data', (chunk: Buffer) => {
    screen += chunk.toString();
    if (!screen.includes('[y/N]')) return;
    screen = '';
    if (++prompts === 1) meanwhile();
    terminal.stdin.write(prompts === 1 ? 'y\n' : 'n\n');
  });
  await once(terminal, 'close');
  expect(prompts).toBeGreaterThan(0);
  return { status: terminal.exitCode, text: screen.replaceAll(/\s+/g, ' ') };
}

describe('after a prompt', () => {
  test('settle truncates the previewed copy', async () => {
    const site = damagedSite('default', 'overrun');
    expect((await settleWithPrompt(site, () => undefined)).status).toBe(0);
    expect(site.read(LOG)).toEqual(frames(0, 5));
  });

  test('settle leaves a copy alone that the preview did not list', async () => {
    const site = damagedSite('default', 'overrun');
    const unlisted = logPath('n2', SEALED);
    const overrun = () => appendFileSync(site.at(unlisted), BEYOND_SEAL);
    const { status, text } = await settleWithPrompt(site, overrun);
    expect(status).toBe(4);
    expect(text).toContain('malachi@n2: refused, this change was not in the confirmed preview');
    expect(site.read(unlisted)).toEqual(frames(0, 8));
  });

  test('settle refuses a seal that the Raft state has come to contradict', async () => {
    const site = damagedSite('default', 'overrun');
    const contradict = () => HAZARDS['longer seal in Raft'].begin(site);
    const { status, text } = await settleWithPrompt(site, contradict);
    expect(status).toBe(4);
    expect(text).toContain("the metadata seals it at offset 5, but the nodes' Raft state at 8");
    expect(site.read(LOG)).toEqual(frames(0, 8));
  });
});
