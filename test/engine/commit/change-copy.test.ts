import { spawn } from 'node:child_process';
import {
  appendFileSync,
  closeSync,
  mkdirSync,
  openSync,
  readFileSync,
  readdirSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import type { Clearance } from '../../../src/engine/commit/change-copy.js';
import { resolveTargets } from '../../../src/engine/copies/file-targets.js';
import { applyRepair } from '../../../src/engine/repair/rebuild-copies.js';
import { prepareRepairSteps } from '../../../src/engine/repair/prepare.js';
import {
  planRecoverySteps,
  recoverAsPlanned,
} from '../../../src/operations/recover/recover-file.js';
import { planCopy } from '../../../src/operations/settle/plan-copy.js';
import { settleAsPlanned } from '../../../src/operations/settle/settle-as-planned.js';
import { sealAtSteps } from '../../../src/operations/settle/seal-at.js';
import { frameOf, makeCopy, type MadeCopy } from '../../helpers/clusters/copies.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import {
  REPAIR_SCENARIOS,
  makeBroken,
  planNow,
} from '../../helpers/operations/repair-scenarios.js';
import { SCENARIOS } from '../../helpers/operations/settling.js';
import { clearanceOf, lockedVolume, permitFor } from '../../helpers/operations/locking.js';
import { OPEN_FILES, requireLinux } from '../../helpers/machine/linux.js';

/** A disk that calls `meanwhile` once the removed data is durable in the quarantine. */
function afterQuarantineSync({ root }: MadeCopy, meanwhile: () => void): Disk {
  const syncDirectory = (path: string): void => {
    nodeDisk.syncDirectory(path);
    if (path === join(root, 'quarantine')) meanwhile();
  };
  return { ...nodeDisk, syncDirectory };
}

interface Writer {
  readonly prepare: () => MadeCopy;
  readonly run: (disk: Disk, copy: MadeCopy) => void;
}

const quarantineOf = ({ root }: MadeCopy): string => join(root, 'quarantine');
const OPTIONS = { apply: true, assumeStopped: false };
const trimmed = SCENARIOS['trimmed over three files'];
const broken = REPAIR_SCENARIOS['a file missing, the last one torn'];
if (!trimmed || !broken) throw new Error('the scenarios have other names');

const WRITERS: Record<string, Writer> = {
  settle: {
    prepare: () => makeCopy(tempDirectory(), trimmed.spec),
    run: (disk, copy) => {
      const options = { ...OPTIONS, dropRot: false, quarantine: quarantineOf(copy) };
      const { error } = runToEnd(sealAtSteps(disk, copy, options));
      if (error) throw Object.assign(new Error(error.message), { code: error.code });
    },
  },
  repair: {
    prepare: () => makeBroken(tempDirectory(), broken),
    run: (disk, copy) => {
      const prepared = runToEnd(prepareRepairSteps(disk, planNow(copy, broken)));
      applyRepair(disk, clearanceOf(copy), prepared, {
        ...OPTIONS,
        quarantine: quarantineOf(copy),
      });
    },
  },
  recover: {
    prepare: () => makeCopy(tempDirectory(), trimmed.spec),
    run: (disk, copy) => {
      const target = [...resolveTargets(disk, [copy.directory], {}).files].at(-1);
      if (!target) throw new Error('the copy has no file');
      const options = { ...OPTIONS, preallocBytes: 0, discardRecoverable: false };
      const looked = runToEnd(planRecoverySteps(disk, target, options));
      recoverAsPlanned(disk, lockedVolume(copy), looked, {
        ...options,
        quarantine: quarantineOf(copy),
      });
    },
  },
};

function lastLog({ directory }: MadeCopy): string {
  const name = readdirSync(directory).findLast((one) => one.endsWith('.log'));
  return join(directory, name ?? '');
}

/** The contents of the copy's files, by file name. */
function filesOf({ directory }: MadeCopy): Record<string, string> {
  return Object.fromEntries(
    readdirSync(directory).map((name) => [name, readFileSync(join(directory, name), 'base64')]),
  );
}

describe.each(Object.keys(WRITERS))('%s when a node starts during the backup', (name) => {
  const { prepare, run } = WRITERS[name] ?? { prepare: () => null as never, run: () => undefined };

  test('does not change a copy that was appended to', () => {
    const copy = prepare();
    let then = {};
    const disk = afterQuarantineSync(copy, () => {
      appendFileSync(lastLog(copy), frameOf(9));
      then = filesOf(copy);
    });
    expect(() => run(disk, copy)).toThrow(expect.objectContaining({ code: 'EOUTDATED' }));
    for (const [file, bytes] of Object.entries(then)) {
      if (!file.endsWith('.malachi-new')) expect(filesOf(copy)[file], file).toBe(bytes);
    }
    expect(readdirSync(quarantineOf(copy))).toEqual([]);
  });

  test('does not change a copy if the node has opened a neighbouring copy', () => {
    requireLinux(OPEN_FILES);
    const copy = prepare();
    const before = filesOf(copy);
    const other = join(copy.logRoot, 'orders-r0-s0');
    mkdirSync(other);
    writeFileSync(join(other, '00000000000000000000.log'), frameOf(0));
    const disk = afterQuarantineSync(copy, () => holdOpen(join(other, '00000000000000000000.log')));
    expect(() => run(disk, copy)).toThrow(expect.objectContaining({ code: 'EINUSE' }));
    expect(filesOf(copy)).toEqual(before);
    expect(readdirSync(quarantineOf(copy))).toEqual([]);
  });
});

test.each<[string, (copy: MadeCopy) => Partial<Clearance>, string]>([
  [
    'the permit of another segment',
    ({ seal }) => ({ permit: permitFor('other-r0-s0', seal) }),
    'has the permit of other-r0-s0',
  ],
  [
    'a permit for another seal',
    ({ segment, seal }) => ({
      permit: permitFor(segment, { ...seal, endOffset: seal.endOffset + 1n }),
    }),
    'has no permit to end at offset',
  ],
  [
    'a permit for no seal',
    ({ segment }) => ({ permit: permitFor(segment) }),
    'has no permit to end at offset',
  ],
  [
    'the lock of a directory whose name is a prefix',
    (copy) => {
      const logRoot = copy.logRoot.slice(0, -1);
      mkdirSync(logRoot);
      return { volume: lockedVolume({ logRoot }) };
    },
    'is not locked',
  ],
])('refuses to truncate with %s', (_, mistake, message) => {
  const copy = makeCopy(tempDirectory(), trimmed.spec);
  const before = filesOf(copy);
  const pending = runToEnd(planCopy(nodeDisk, copy, false));
  const clearance = { ...clearanceOf(copy), ...mistake(copy) };
  expect(() => settleAsPlanned(nodeDisk, clearance, copy, pending, { quarantine: null })).toThrow(
    message,
  );
  expect(filesOf(copy)).toEqual(before);
});

/** Starts a process that holds the file open for writing until the test ends. */
function holdOpen(path: string): void {
  const fd = openSync(path, 'r+');
  const holder = spawn('sleep', ['600'], { stdio: ['ignore', fd, 'ignore'] });
  closeSync(fd);
  onTestFinished(() => void holder.kill('SIGKILL'));
}
