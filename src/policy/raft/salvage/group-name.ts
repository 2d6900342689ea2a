import { InvalidInputError } from '../../../errors.js';
import { METADATA_MACHINE, machineOf } from '../../../format/raft/groups.js';

/** @throws InvalidInputError unless an unsharded metadata group can have this name. */
export function parseGroupName(text: string): string {
  if (/^[\w.@-]{1,255}$/.test(text) && machineOf(text) === METADATA_MACHINE) return text;
  throw new InvalidInputError(
    `--raft-group: expected the MALACHI_LOG_CLUSTER of an unsharded cluster, such as malachi_log, found ${JSON.stringify(text)}`,
  );
}
