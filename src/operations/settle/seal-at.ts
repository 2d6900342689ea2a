/* Settles one copy for a library call, with the checks of `malachi settle --plan` on that node alone. */
import { basename, dirname, join, resolve } from 'node:path';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { requireUnlocked } from '../../disk/lock.js';
import { refusalOf } from '../../engine/cluster/cluster-files.js';
import { readClusterState } from '../../engine/cluster/cluster-state.js';
import { probeCopy } from '../../engine/cluster/probe-copy.js';
import { ownerOfRoot } from '../../engine/cluster/volumes.js';
import type { ChangeOptions, WriteOptions } from '../../engine/commit/change-copy.js';
import { WriteSession } from '../../engine/commit/write-session.js';
import { resolveNewQuarantine } from '../../engine/quarantine/quarantine-place.js';
import type { RaftReplays } from '../../engine/raft/raft-replays.js';
import { MalachiError, unlessMissing } from '../../errors.js';
import { authorize, evidenceOf, type Verdict } from '../../policy/metadata/authorize.js';
import { NO_FILES } from '../../policy/metadata/cluster-files.js';
import {
  findExceededSeal,
  probedCopies,
  refuseTruncation,
} from '../../policy/metadata/protected-overruns.js';
import { isFullNodeName } from '../../policy/volumes/host-names.js';
import { truncatesAtSeal, type SealDecision } from '../../policy/overruns/seal-decision.js';
import { planCopy, type CopyToSettle } from './plan-copy.js';
import { settleAsPlanned } from './settle-as-planned.js';
import { failedResult, type CopyResult } from './copy-result.js';

export interface SealOptions extends ChangeOptions, WriteOptions {
  /** Also discard corrupt data (rot) after the sealed end. */
  readonly dropRot: boolean;
  /** Proceed even if `malachi.format` is not recognized. */
  readonly ignoreFormat?: boolean;
  /** Proceed even if the node's Raft state or its next segment contradicts the seal, or if the only replica exceeds it. */
  readonly trustMetadata?: boolean;
  /** Called if the node's Raft state has the copy's topic under legal hold. */
  readonly onLegalHold?: (topic: string) => void;
}

/**
 * Truncates one copy to its sealed length and fences it (the server's `seal_at`). The read phase
 * can be cancelled at any yield; the write phase is synchronous. The next call completes an
 * interrupted write. Expected errors are returned in the result, never thrown.
 */
export function* sealAtSteps(
  disk: Disk,
  copy: CopyToSettle,
  options: SealOptions,
  replays?: RaftReplays,
): Interruptible<CopyResult> {
  const session = new WriteSession(disk, options);
  try {
    const resolved = withRealPaths(disk, copy);
    const pending = yield* planCopy(disk, resolved, options.dropRot);
    // A cancelled generator does not reach `finally`, so the lock is taken after the last yield.
    const node = isFullNodeName(copy.replica) ? copy.replica : null;
    // The Raft state is found beside the given path, which may be a symbolic link.
    const volume = options.apply ? session.open({ node, root: copy.logRoot }) : null;
    if (!volume) requireUnlocked(disk, copy.logRoot);
    const verdict = verdictOn(disk, copy, pending.decision, options, replays);
    if (verdict.kind === 'refused') throw refusalOf(verdict);
    if (verdict.legalHold !== null) options.onLegalHold?.(verdict.legalHold);
    const quarantine =
      volume && options.quarantine
        ? resolveNewQuarantine(disk, options.quarantine, [volume.root])
        : options.quarantine;
    const clearance = volume && { volume, permit: verdict.permit };
    return settleAsPlanned(disk, clearance, resolved, pending, { ...options, quarantine });
  } catch (error) {
    if (!(error instanceof MalachiError)) throw error;
    return failedResult(disk, copy, error);
  } finally {
    session.close();
  }
}

/** Leaves the last component of `directory` unresolved, because a linked copy must be refused. */
function withRealPaths(disk: Disk, copy: CopyToSettle): CopyToSettle {
  const real = (path: string) => unlessMissing(() => disk.realPath(path)) ?? path;
  const directory = resolve(copy.directory);
  return {
    ...copy,
    logRoot: real(copy.logRoot),
    directory: join(real(dirname(directory)), basename(directory)),
  };
}

function verdictOn(
  disk: Disk,
  { replica, segment, logRoot: root, directory, seal }: CopyToSettle,
  decision: SealDecision,
  { trustMetadata }: SealOptions,
  replays: RaftReplays | undefined,
): Verdict {
  const node = ownerOfRoot(disk, root) ?? replica;
  const state = readClusterState(disk, { metadata: [], replays }, [{ node, root }]);
  // The segments of a topic are in one shard.
  const copiesOf = (name: string) => {
    const path = name === segment ? directory : join(directory, '..', name);
    return pathExists(disk, path) ? [probeCopy(disk, node, path)] : [];
  };
  const evidence = evidenceOf(state, { ...NO_FILES, copiesOf }, trustMetadata ? [segment] : []);
  const claim = { segment, saved: { replica: node, seal, context: null } };
  const verdict = authorize(evidence, claim);
  if (verdict.kind === 'refused' || !truncatesAtSeal(decision)) return verdict;

  // This one copy is a majority only if the node's Raft state lists no other replica.
  const exceeded = findExceededSeal(evidence, claim, probedCopies(evidence.files, segment));
  return refuseTruncation(evidence, claim, exceeded, [node]) ?? verdict;
}
