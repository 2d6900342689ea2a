import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { logName } from '../helpers/clusters/log-files.js';
import { forEachCrashState } from '../helpers/disk/crash-states.js';
import { LOSSES } from '../helpers/disk/crashes.js';
import type { Fault, FaultyDisk } from '../helpers/disk/faulty-disk.js';
import { SEEDS } from '../helpers/disk/reorderings.js';
import { readTree } from '../helpers/disk/tree.js';
import { damagedHost } from '../helpers/remote/damaged-host.js';
import { powerCut } from '../helpers/remote/power-cut.js';
import { withVariants } from '../helpers/selection.js';

/** A write is interrupted halfway. Any other change does not begin. */
const CRASH: Fault = { kind: 'crash', when: 'halfway' };

const MODELS = ['process killed', 'unsynced writes lost', 'unsynced truncations lost'] as const;
/** An interrupted apply is either resumed or undone. Only a kill is sure to leave half an append, so it has both. */
const APPLY_CASES = [
  ['process killed', 'apply'],
  ['process killed', 'undo'],
  ...withVariants(MODELS.slice(1), ['undo', 'apply'] as const),
] as const;

describe.each(MODELS)('%s', (name) => {
  const loss = LOSSES[name];
  // Both power losses would add the same reorderings.
  const crashes = { fault: CRASH, loss, seeds: name === 'unsynced writes lost' ? SEEDS : [] };

  test.each([
    ...APPLY_CASES.filter(([model]) => model === name).map(([, next]) => ['apply', next] as const),
    ['undo', 'undo'],
  ] as const)('during %s keeps every old record, and %s then completes', async (first, second) => {
    const cluster = powerCut();
    const { run, runFaulty, repaired, root, volume } = await damagedHost(cluster);
    const before = readTree(root);
    const oldRecords = cluster.segments.map(({ truth }) => Buffer.concat(truth.slice(0, 5)));
    if (first === 'undo') await run('apply');
    const work = (disk: FaultyDisk) => runFaulty(first, disk);
    const changes = await forEachCrashState({ ...crashes, volume, work }, async (nth) => {
      for (const [range, bytes] of oldRecords.entries()) {
        const log = readFileSync(join(cluster.copy(1, range), logName(0)));
        expect(log.subarray(0, bytes.length), `change ${nth}`).toEqual(bytes);
      }
      await run(second);
      expect(readTree(root), `change ${nth}`).toEqual(second === 'apply' ? repaired : before);
      // The recovered volume must also accept the opposite run.
      if (first === second) await run(first === 'apply' ? 'undo' : 'apply');
    });
    expect(changes).toBeGreaterThan(30);
  });
});
