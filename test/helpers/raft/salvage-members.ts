import type { Survivor } from '../../../src/policy/raft/merge/histories.js';

/** Gives the surviving elections of a member these machine versions, in order. */
export function withVersions(member: Survivor, versions: readonly number[]): Survivor {
  const elections = member.log.runs.filter(({ isElection }) => isElection);
  for (const [at, run] of elections.entries()) Object.assign(run, { version: versions[at] ?? 0 });
  return member;
}
