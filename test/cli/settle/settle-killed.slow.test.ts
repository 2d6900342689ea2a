import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readSnapshot } from '../../../src/control-plane/snapshot.js';
import { endOffset } from '../../../src/control-plane/listed-segment.js';
import { readText } from '../../../src/engine/cluster/metadata.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { bareEnvironment, bin, malachi, parseResult } from '../../helpers/cli/cli.js';
import { CONFIRMING_SEALS, clusterRoot, metadataPath } from '../../helpers/clusters/cluster.js';
import { CrashError, FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { nodesOf } from '../../helpers/cli/plan.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { tempCopy } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import { settle as settleCopy } from '../../helpers/operations/settling.js';

function command(cluster: string): string[] {
  const nodes = nodesOf(cluster);
  const quarantine = `${cluster}-quarantine`;
  const files = ['--metadata', metadataPath, '--quarantine', quarantine];
  return ['settle', ...files, ...nodes, ...CONFIRMING_SEALS, '--all', '--apply', '--json'];
}

/** Returns the file tree after an uninterrupted settle. */
function settledCluster(): Map<string, string> {
  const cluster = tempCopy(clusterRoot);
  malachi(command(cluster));
  return readTree(cluster);
}

test('reaches the same result after repeated kills and can be rolled back', async () => {
  const cluster = tempCopy(clusterRoot);
  const before = readTree(cluster);
  const after = settledCluster();
  for (let delayMs = 150; ; delayMs *= 1.4) {
    const child = spawn(process.execPath, [bin, ...command(cluster)], {
      env: bareEnvironment,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    let stderr = '';
    child.stderr.on('data', (text) => (stderr += String(text)));
    const timer = setTimeout(() => child.kill('SIGKILL'), delayMs);
    const [code] = (await once(child, 'exit')) as [number | null];
    clearTimeout(timer);
    if (code === null) continue;
    expect(code, stderr).toBe(1);
    break;
  }
  expect(readTree(cluster)).toEqual(after);
  const quarantine = `${cluster}-quarantine`;
  const entries = readdirSync(quarantine)
    .map((name) => join(quarantine, name))
    .filter((entry) => existsSync(join(entry, 'manifest.json')));
  expect(malachi(['restore', '--apply', ...entries]).status).toBe(0);
  expect(readTree(cluster)).toEqual(before);
});

/** Crashes settle between truncating and fencing a copy. Returns the directory of the copy. */
function halfSettled(cluster: string): string {
  const text = readText(nodeDisk, metadataPath);
  const listed = readSnapshot([{ name: metadataPath, text }]).byName.get('events-r0-s0');
  if (listed?.state !== 'sealed') throw new Error('events-r0-s0 is not sealed');
  const { startOffset, byteSize } = listed;
  const copy = {
    replica: 'malachi@n2',
    segment: 'events-r0-s0',
    logRoot: join(cluster, 'n2'),
    directory: join(cluster, 'n2/shard_0/events-r0-s0'),
    seal: { startOffset, endOffset: endOffset(listed), byteSize, lost: [] },
    plannedBytes: null,
  };
  const quarantine = `${cluster}-quarantine`;
  const disk = new FaultyDisk();
  let isTruncated = false;
  disk.inject({ kind: 'crash', when: 'before' }, ({ name }) => {
    isTruncated ||= name === 'truncate';
    return isTruncated && name === 'rename';
  });
  expect(() => settleCopy(disk, { ...copy, root: cluster }, quarantine)).toThrow(CrashError);
  expect(readdirSync(copy.directory)).toContain('SETTLING');
  expect(readdirSync(copy.directory)).not.toContain('SEALED');
  return copy.directory;
}

test('finishes a truncated but unfenced copy although it no longer has an overrun', () => {
  const cluster = tempCopy(clusterRoot);
  halfSettled(cluster);
  const dry = malachi(command(cluster).filter((word) => word !== '--apply'));
  const applied = malachi(command(cluster));
  for (const { stdout } of [dry, applied]) {
    const { results } = parseResult<{ results: { segment: string; replica: string }[] }>(stdout);
    expect(results[0]).toMatchObject({ segment: 'events-r0-s0', replica: 'malachi@n2' });
  }
  expect(readTree(cluster)).toEqual(settledCluster());
});

test.each([[[]], [['--records']]])('plans an interrupted settle from inventories (%j)', (how) => {
  const cluster = tempCopy(clusterRoot);
  const directory = halfSettled(cluster);
  const nodes = nodesOf(cluster);
  const inventory = `${cluster}-inventory.json`;
  const { stdout } = malachi(['inventory', ...how, ...nodes]);
  writeFileSync(inventory, stdout);
  expect(schemaViolations(stdout)).toEqual([]);
  const plan = `${cluster}-plan.json`;
  const inputs = ['--metadata', metadataPath, '--inventory', inventory];
  writeFileSync(plan, malachi(['plan-overrun', '--json', ...inputs]).stdout);
  expect(malachi(['plan-overrun', ...inputs]).stdout).toContain(
    'settle was interrupted after truncating',
  );
  const follow = ['settle', '--apply', '--plan', plan, '--quarantine', `${cluster}-quarantine`];
  malachi([...follow, ...nodes]);
  expect(readdirSync(directory)).toContain('SEALED');
  expect(readdirSync(directory)).not.toContain('SETTLING');
});

test('stops between copies on SIGINT, releases its locks and exits 130', async () => {
  const cluster = tempCopy(clusterRoot);
  const child = spawn(process.execPath, [bin, ...command(cluster)], {
    env: bareEnvironment,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const stderr = text(child.stderr);
  const quarantine = `${cluster}-quarantine`;
  while (!existsSync(quarantine)) await new Promise((resolve) => setTimeout(resolve, 5));
  child.kill('SIGINT');
  expect(await once(child, 'exit')).toEqual([130, null]);
  expect(await stderr).toContain(
    'malachi: interrupted; some changes may have been applied. Run the same command again to resume. ' +
      `Replaced data is backed up in ${quarantine}\n`,
  );
  const names = [...readTree(cluster).keys()];
  expect(names.filter((name) => /lock|tmp|SETTLING/.test(name))).toEqual([]);
});
