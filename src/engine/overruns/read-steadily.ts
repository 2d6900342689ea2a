/*
 * Repeats the reading of `plan-overrun` or `settle` while running nodes disturb it. Writes nothing.
 *
 * A reading is one pass over the metadata and the copies. Running nodes roll and expire segments during a reading,
 * which can look like a fault. An alarm is a finding that such routine work may have caused, for example a
 * copy that seems short because its node has just deleted it. If no node is running, there are no alarms.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isOwnMetadata } from '../../policy/metadata/contradictions.js';
import {
  batchAlarms,
  transientDoubts,
  type BatchReading,
  type Doubts,
} from '../../policy/overruns/batch-alarms.js';
import type { ClusterState } from '../cluster/cluster-state.js';

export interface ReadBatch {
  readonly state: ClusterState;
  /** The summary that is compared with that of the previous reading. */
  readonly reading: BatchReading;
}

export interface BatchReader<T> {
  /** @param isRepeated set for every reading but the first, which has printed the notes. */
  readonly read: (isRepeated: boolean) => Promise<T>;
  /** Removes the transient doubts from each part of the batch that reports them. */
  readonly without: (batch: T, transient: Doubts) => T;
}

/** Lets a roll or an expiry reach every running node. */
const PAUSE_MS = 500;
const MAX_READINGS = 4;

/**
 * Reads up to `MAX_READINGS` times, until a reading has no alarm that the previous one lacked. If the last one still
 * has new alarms and the metadata is the nodes' own Raft state, the findings that routine work explains are omitted.
 * The latest reading alone decides about each selected copy, so a refusal always stands.
 */
export async function readSteadily<T extends ReadBatch>({
  read,
  without,
}: BatchReader<T>): Promise<T> {
  let previous: BatchReading | null = null;
  let latest = await read(false);
  for (let readings = 1; readings < MAX_READINGS; readings++) {
    if (!hasNewAlarm(latest.reading, previous)) return latest;

    previous = latest.reading;
    await sleep(PAUSE_MS);
    latest = await read(true);
  }

  // A snapshot file never catches up with the nodes, so all of its findings count.
  if (!previous || !isOwnMetadata(latest.state)) return latest;

  // A busy cluster can raise new alarms in every reading. Omit those that look like routine work.
  return without(latest, transientDoubts(previous, latest.reading));
}

function hasNewAlarm(latest: BatchReading, previous: BatchReading | null): boolean {
  const known = new Set(previous && batchAlarms(previous));
  return batchAlarms(latest).some((alarm) => !known.has(alarm));
}
