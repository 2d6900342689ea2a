import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { resumeInterruptedRepair } from '../../../src/engine/commit/interrupted-change.js';
import { frameOf, type MadeCopy } from '../../helpers/clusters/copies.js';
import { logName } from '../../helpers/clusters/log-files.js';
import { forEachCrash } from '../../helpers/disk/crashes.js';
import { CrashError, FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import {
  REPAIR_SCENARIOS,
  logsOf,
  makeBroken,
  repairScenarioCopy,
} from '../../helpers/operations/repair-scenarios.js';
import { restoreAll } from '../../helpers/operations/settling.js';
import { clearanceOf } from '../../helpers/operations/locking.js';
import { withoutProcesses } from '../../helpers/disk/quiet-disk.js';

test.each(Object.entries(REPAIR_SCENARIOS))(
  'a killed repair resumes to the same files: %s',
  (_, scenario) => {
    const prepare = (): MadeCopy => makeBroken(tempDirectory(), scenario);
    const undisturbed = prepare();
    repairScenarioCopy(nodeDisk, undisturbed, scenario, null);
    forEachCrash({
      prepare,
      // The simulated power loss rewrites files, which changes their modification times.
      losses: ['process killed'],
      root: ({ root }) => root,
      work: (disk, copy) => repairScenarioCopy(disk, copy, scenario, null),
      check: (copy, where) => {
        expect(repairScenarioCopy(nodeDisk, copy, scenario, null).begun?.action, where).not.toBe(
          'abandon',
        );
        expect(readTree(copy.logRoot), where).toEqual(readTree(undisturbed.logRoot));
      },
    });
  },
);

const SHORT = { spec: { end: 6, files: [{ base: 0, records: 4 }] }, end: 6, bases: [0] };

function killedBeforeRename(): MadeCopy {
  const copy = makeBroken(tempDirectory(), SHORT);
  const disk = new FaultyDisk().inject(
    { kind: 'crash', when: 'before' },
    ({ name, path }) => name === 'rename' && path.endsWith('.log.malachi-new'),
  );
  expect(() => repairScenarioCopy(disk, copy, SHORT, null)).toThrow(CrashError);
  return copy;
}

test.each<[string, string, (path: string) => void]>([
  ['a record was appended', logName(0), (path) => appendFileSync(path, frameOf(4))],
  ['a log was added', logName(4), (path) => writeFileSync(path, frameOf(4))],
  ['the log was removed', logName(0), rmSync],
  ['a prepared file is corrupt', `${logName(0)}.malachi-new`, (path) => appendFileSync(path, 'x')],
  ['the marker is malformed', 'REPAIRING', (path) => writeFileSync(path, '{"before":')],
  [
    'the marker names another directory',
    'REPAIRING',
    (path) =>
      writeFileSync(
        path,
        readFileSync(path, 'utf8').replace(
          '"changes":[',
          '$&{"kind":"remove","name":"../SEALED"},',
        ),
      ),
  ],
])('does not resume if %s', (_, name, change) => {
  const copy = killedBeforeRename();
  change(join(copy.directory, name));
  const logs = logsOf(copy);
  expect(resumeInterruptedRepair(withoutProcesses(nodeDisk), clearanceOf(copy), copy)?.action).toBe(
    'abandon',
  );
  expect(logsOf(copy)).toEqual(logs);
});

test('a rerun with a quarantine backs up the logs that it replaces', () => {
  const copy = killedBeforeRename();
  const logs = logsOf(copy);
  repairScenarioCopy(nodeDisk, copy, SHORT);
  expect(logsOf(copy)).not.toEqual(logs);
  restoreAll(nodeDisk, copy);
  expect(logsOf(copy)).toEqual(logs);
});
