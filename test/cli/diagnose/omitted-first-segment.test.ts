/* The snapshot omits the first segment of a range, and no Raft state says whether it has expired. */
import { readFileSync, readdirSync, rmSync, truncateSync } from 'node:fs';
import { expect, test } from 'vitest';
import { UnpackedCluster } from '../../helpers/advice/unpacked-cluster.js';

const SEGMENT = 'race-r0-s0';
const LOG = `v/n2/log/${SEGMENT}/00000000000000000000.log`;
const NODES = [1, 2, 3].map((n) => `--node malachi@malachi${n}=v/n${n}/log`).join(' ');

interface SavedSnapshot {
  readonly topics: { readonly name: string; readonly ranges: { segments: unknown[] }[] }[];
}

function withoutFirstSegment(): UnpackedCluster {
  const cluster = new UnpackedCluster('seals/sound');
  cluster.run('metadata v --out current.json');
  for (const host of cluster.hosts) rmSync(cluster.at(`v/${host}/ra`), { recursive: true });
  const snapshot = cluster.readJson<SavedSnapshot>('current.json');
  snapshot.topics.find(({ name }) => name === 'race')?.ranges[0]?.segments.shift();
  cluster.write('omitting.json', JSON.stringify(snapshot));
  return cluster;
}

function corrupt(cluster: UnpackedCluster): void {
  const bytes = readFileSync(cluster.at(LOG));
  bytes.writeUInt8(bytes.readUInt8(300) ^ 1, 300);
  cluster.write(LOG, bytes);
}

/** Diagnoses the log directories, and then their inventory. */
function exitCodes(cluster: UnpackedCluster): (number | null)[] {
  cluster.run(`inventory --records ${NODES} --out inventory.json`);
  return [NODES, '--inventory inventory.json'].map(
    (nodes) => cluster.run(`diagnose ${nodes} --metadata omitting.json`).status,
  );
}

test('a corrupt copy is a finding if every replica has the segment, and a refresh leads to its repair', () => {
  const cluster = withoutFirstSegment();
  corrupt(cluster);

  expect(exitCodes(cluster)).toEqual([1, 1]);
  const { stdout } = cluster.run(`diagnose ${NODES} --metadata omitting.json`);
  expect(stdout).toContain(SEGMENT);
  expect(stdout).toMatch(/refresh/i);

  cluster.run(`diagnose ${NODES} --metadata current.json --plan-out plan.json`);
  expect(cluster.run('apply plan.json --apply').status).toBe(0);
});

test('a short copy is a finding too', () => {
  const cluster = withoutFirstSegment();
  const firstFrameBytes = 10 + readFileSync(cluster.at(LOG)).readUInt32BE(2);
  for (const name of readdirSync(cluster.at(`v/n2/log/${SEGMENT}`)))
    if (!name.endsWith('.log')) rmSync(cluster.at(`v/n2/log/${SEGMENT}/${name}`));
  truncateSync(cluster.at(LOG), firstFrameBytes);

  expect(exitCodes(cluster)).toEqual([1, 1]);
});

test('a snapshot that is newer than sound volumes raises no alarm', () => {
  const cluster = withoutFirstSegment();

  expect(exitCodes(cluster)).toEqual([0, 0]);
  expect(cluster.run(`plan-overrun ${NODES} --metadata omitting.json`).status).toBe(0);
});

test('a corrupt copy is a leftover if another replica has deleted the segment', () => {
  const cluster = withoutFirstSegment();
  corrupt(cluster);
  rmSync(cluster.at(`v/n1/log/${SEGMENT}`), { recursive: true });

  expect(exitCodes(cluster)).toEqual([0, 0]);
});
