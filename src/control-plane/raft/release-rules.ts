/*
 * Release 0.7.8 accepts commands that later releases refuse: a split or merge of a range with an active segment,
 * a registration that does not continue its range, and a second seal. No Raft file names the release.
 *
 * A machine version above 0 proves a later release. Version 0 proves nothing, because a group stays there until
 * every member has answered. Example: two of three current nodes boot, and refuse a split of r0. Replaying that
 * split would unlist every later segment of r0.
 */
import type { MachineState } from './machine-state.js';

/**
 * Whether the strict rules apply to a log that never leaves machine version 0.
 *
 * Only later releases form the flags group, but a salvage can give it to 0.7.8 too. So the log must also fit the
 * strict rules. Example: a split of an active range is followed by a segment of its child, so the server accepted it.
 *
 * @param strictState the result of replaying the log by the strict rules.
 */
export function followsStrictRules(hasFlagsGroup: boolean, strictState: MachineState): boolean {
  return hasFlagsGroup && !strictState.contradictsStrictRules;
}
