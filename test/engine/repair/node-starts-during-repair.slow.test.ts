import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { Log } from '../../../src/store/log/log.js';
import { frames, type MadeCopy } from '../../helpers/clusters/copies.js';
import { forEachCrash } from '../../helpers/disk/crashes.js';
import {
  REPAIR_SCENARIOS,
  logsOf,
  makeBroken,
  repairScenarioCopy,
} from '../../helpers/operations/repair-scenarios.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { withVariants } from '../../helpers/selection.js';

/** Simulates a node that starts after a killed run, backfills missing records and stops. */
function runNode({ directory }: MadeCopy, end: number, more: number): void {
  if (existsSync(join(directory, 'SEALED')) && logsOf({ directory }).size === 0) return;
  const { log } = Log.open(directory, { startOffset: 0n, disk: nodeDisk });
  for (let n = 0; n < more && log.nextOffset < BigInt(end); n++) {
    const offset = Number(log.nextOffset);
    const outcome = log.append({
      timestamp: 1_700_000_000_001n,
      key: null,
      value: Buffer.alloc((offset % 7) + 1, `value ${offset} `),
      headers: [{ key: Buffer.from('h'), value: Buffer.from('x') }],
    });
    if (outcome.kind === 'refused') break;
  }
  log.close();
}

const CASES = withVariants(Object.entries(REPAIR_SCENARIOS), [1, 100]);

test.each(CASES.map(([[name, scenario], more]) => [name, more, scenario] as const))(
  '%s: finishes on a rerun after any crash and a backfill of up to %i records',
  (_, more, scenario) => {
    let startedBefore = 0;
    forEachCrash<MadeCopy>({
      prepare: () => makeBroken(tempDirectory(), scenario),
      root: ({ root }) => root,
      losses: ['process killed', 'unsynced lost'],
      work: (disk, copy) => repairScenarioCopy(disk, copy, scenario),
      check: (copy, where) => {
        runNode(copy, scenario.end, more);
        const { begun } = repairScenarioCopy(nodeDisk, copy, scenario);
        if (begun) startedBefore++;
        const logs = Buffer.concat([...logsOf(copy).values()]);
        expect(logs.equals(frames(0, scenario.end)), where).toBe(true);
        expect(repairScenarioCopy(nodeDisk, copy, scenario).entry).toBe(null);
      },
    });
    expect(startedBefore).toBeGreaterThan(0);
  },
);
