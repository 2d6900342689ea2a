/* An idle node has only its Raft WAL open, which may be neither beside the log directory nor named. */
import { closeSync, openSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { corrupt, frames, nodeOf, WAL } from '../../helpers/gate/metadata.js';
import { logPath, METADATA, outputOf, Site } from '../../helpers/gate/site.js';
import { OPEN_FILES, requireLinux } from '../../helpers/machine/linux.js';

const SEALED = { seq: 0, start: 0, length: 10 };
const EXACT = frames(0, 10);
const OVERRUN = frames(0, 12);

/** These tests see every process of the machine, so no other test may run a node of the same name. */
const HOST = `elsewhere${process.pid}`;
const PEERS = [`${HOST}b`, `${HOST}c`] as const;

function siteWith(log: Buffer): Site {
  requireLinux(OPEN_FILES);
  const site = new Site([HOST, ...PEERS]);
  site.writeMetadata([SEALED]);
  for (const host of site.hosts) site.write(logPath(host, SEALED), host === HOST ? log : EXACT);
  return site;
}

function openWal(site: Site, raftDirectory: string, host = HOST, flags = 'a'): void {
  const path = `${raftDirectory}/${nodeOf(host)}/${WAL}`;
  site.write(path, 'RAWA\x01');
  const fd = openSync(site.at(path), flags);
  onTestFinished(() => closeSync(fd));
}

const run = (site: Site, line: string) => malachi(line.split(' '), { cwd: site.cwd });
const logOf = (site: Site): Buffer => site.read(logPath(HOST, SEALED));

test.each([
  ['settle', OVERRUN],
  ['repair', corrupt(EXACT)],
])('%s needs --assume-stopped while a WAL with the name of the node is open', (command, log) => {
  const site = siteWith(log);
  openWal(site, 'ssd/raft');
  const line = `${command} ${site.nodeOptions} ${METADATA}`;
  expect(run(site, line).stderr).toMatch(/--apply would fail .* has this node's name/);

  const refused = run(site, `${line} --apply --json`);
  expect([refused.status, logOf(site)], outputOf(refused)).toEqual([4, log]);
  expect(refused.stdout).toMatch(/EUNCHECKED.*DATA LOSS: .*--assume-stopped/s);

  expect([run(site, `${line} --apply --assume-stopped`).status, logOf(site)]).toEqual([0, EXACT]);
});

test('apply and restore need it too', () => {
  const site = siteWith(OVERRUN);
  run(site, `diagnose ${site.nodeOptions} ${METADATA} --plan-out plan.json`);
  openWal(site, 'ssd/raft');
  expect([run(site, 'apply plan.json --apply --yes').status, logOf(site)]).toEqual([4, OVERRUN]);

  run(site, `settle ${site.nodeOptions} ${METADATA} --apply --assume-stopped`);
  expect(run(site, 'restore malachi-quarantine').stderr).toContain('--apply would fail');
  expect([run(site, 'restore malachi-quarantine --apply').status, logOf(site)]).toEqual([4, EXACT]);
});

test.each<[string, (site: Site) => void]>([
  ['the WAL of a peer', (site) => openWal(site, 'ssd/raft', PEERS[0])],
  ['a reader of the WAL', (site) => openWal(site, 'ssd/raft', HOST, 'r')],
  [
    'the original of a clone that has its own Raft state',
    (site) => {
      site.writeRaft([SEALED]);
      openWal(site, 'ssd/raft');
    },
  ],
  [
    'a node whose Raft directory is beside another log directory',
    (site) => {
      site.write('original/log/malachi.format', site.read(`v/${HOST}/log/malachi.format`));
      openWal(site, 'original/ra');
    },
  ],
])('settle ignores %s', (_, arrange) => {
  const site = siteWith(OVERRUN);
  arrange(site);
  const result = run(site, `settle ${site.nodeOptions} ${METADATA} --apply`);
  expect(logOf(site), outputOf(result)).toEqual(EXACT);
});
