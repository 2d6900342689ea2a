/* Backs up the records that the undo of a plan will remove, before any host is changed. */
import type { Disk } from '../../disk/disk.js';
import type { Removal } from '../../engine/quarantine/kept-pieces.js';
import { RemovalBackups, noBackup } from '../../engine/quarantine/removal-backups.js';
import { restoreEntry } from '../../engine/quarantine/restore-entry.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import type { Requests, Responses } from '../messages.js';
import type { Agent } from './agent.js';
import { comparePlan, holdLock } from './planned-root.js';
import { backupToUndo } from './undo.js';

/** @throws RefusedError `ENOBACKUP` */
export async function keepRecords(
  agent: Agent,
  request: Requests['keep'],
): Promise<Responses['keep']> {
  const { disk } = agent;
  await holdLock(agent, request.assumeStopped);
  const planned = await comparePlan(agent, request, 'undo', true);

  const backups = new RemovalBackups();
  const keep = (view: Disk, removal: Removal): boolean => {
    backups.store(view, removal, request.reservedBytes);
    return true;
  };

  const segments = new Set(request.keeps);
  for (const copy of planned.copies) {
    if (copy.state === 'before' || !segments.has(copy.segment)) continue;
    const { entry, manifest } = backupToUndo(disk, copy, planned);
    restoreEntry(disk, null, entry, manifest, { keep });
    agent.advance(1);
    await yieldToEventLoop();
  }

  const failure = backups.finish(disk);
  if (failure) throw noBackup(failure);
  return {};
}
