import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { connect } from '../../src/network/connection.js';
import { RootListing } from '../../src/engine/copies/root-listing.js';
import { Staging } from '../../src/operations/plan/staging.js';
import type { Controller } from '../../src/remote/transport/host.js';
import { localHost } from '../../src/remote/transport/hosts.js';
import { SmallCluster } from '../helpers/cli/small-cluster.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { listProcedure } from '../../src/remote/agent/handlers.js';
import { AgentPool } from '../../src/remote/transport/agent-pool.js';

const ignore = (): void => undefined;
const controller: Controller = {
  disk: nodeDisk,
  agents: new AgentPool({ connect, hasTerminal: () => false }),
  version: '0.0.0',
  jobs: 1,
  parallel: 1,
  timeoutSeconds: 60,
  onInterrupt: () => ignore,
  progress: undefined,
  note: ignore,
};

test('shows every segment to the engine, but stores only the current batch', async () => {
  const source = join(new SmallCluster().cwd, 'n1');
  const host = localHost(controller, {
    node: 'n1',
    root: source,
    raDir: null,
    ignoreFormat: false,
  });
  const listing = await host.call(listProcedure, { planned: [], segments: ['t-r0-s0'] });
  const directories = [...listing.directories, 'shard_3/other-r0-s0'];
  const scratch = tempDirectory();
  const staging = new Staging(controller, scratch, [{ ...listing, directories, host }]);
  const root = staging.nodes[0]?.root ?? scratch;
  const expectStored = async (...paths: string[]): Promise<void> => {
    expect(readdirSync(root, { recursive: true }).sort()).toEqual(['shard_3', ...paths]);
    const seen = await RootListing.of(staging.disk, root, {});
    expect([...seen.segments()]).toEqual(['other-r0-s0', 't-r0-s0', 't-r0-s1']);
    expect(seen.problems).toEqual([]);
    expect(seen.placeFor('other-r0-s1', [])).toBe(join(root, 'shard_3/other-r0-s1'));
    expect(staging.disk.lstat(join(root, 't-r0-s1')).kind).toBe('directory');
    expect(staging.disk.readDirectory(join(root, 't-r0-s1'))).toEqual([]);
  };
  await expectStored();
  await staging.load(['t-r0-s0']);
  await expectStored('t-r0-s0', 't-r0-s0/00000000000000000000.log');
  staging.unload(['t-r0-s0']);
  await expectStored();
});
