/* The only copy of t-r0-s0 has offsets 0 to 14 and no fence. An expired t-r0-s1 from offset 10 looks like its successor. */
import { mkdirSync, readFileSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { UnpackedCluster } from '../../helpers/advice/unpacked-cluster.js';
import { framesOf, writeLog } from '../../helpers/clusters/log-files.js';

const LIVE = framesOf(0, 15, 'live');
const PLAN = 'diagnose v --plan-out plan.json';
const APPLY = 'apply plan.json v --apply --yes';

function withoutRaftState(name: string) {
  const cluster = new UnpackedCluster(name);
  for (const host of cluster.hosts) {
    const [node] = readdirSync(cluster.at(`v/${host}/ra`));
    for (const directory of [`v/${host}/ra/${node}`, `v/${host}/log`]) {
      rmSync(cluster.at(directory), { recursive: true });
      mkdirSync(cluster.at(directory));
    }
    writeLog(cluster.at(`v/${host}/log/other-r0-s0`), 0, framesOf(0, 3));
  }
  const live = writeLog(cluster.at('v/n1/log/t-r0-s0'), 0, LIVE);
  writeLog(cluster.at('v/n1/log/t-r0-s1'), 10, framesOf(10, 20, 'expired'));
  cluster.write('v/n1/log/t-r0-s1/SEALED', '');
  return { cluster, readLive: () => readFileSync(live) };
}

describe.each(['boot/single', 'boot/healthy'])('in %s', (name) => {
  test('no plan truncates the copy until the seal is confirmed', () => {
    const { cluster, readLive } = withoutRaftState(name);
    cluster.run(`${PLAN} --salvage-raft`);
    expect(cluster.run(APPLY).status).toBe(1);
    expect(cluster.run('settle v --apply --yes').status).toBe(4);
    expect(readLive()).toEqual(LIVE);

    cluster.run(`${PLAN} --trust-metadata t-r0-s0`);
    expect(cluster.run(APPLY).status).toBe(0);
    expect(readLive()).toEqual(framesOf(0, 10, 'live'));
  });

  test('without the leftover, the salvage keeps every record', () => {
    const { cluster, readLive } = withoutRaftState(name);
    renameSync(cluster.at('v/n1/log/t-r0-s1'), cluster.at('expired'));
    cluster.run(`${PLAN} --salvage-raft`);
    expect(cluster.run(APPLY).status).toBe(0);
    expect(readLive()).toEqual(LIVE);
  });
});
