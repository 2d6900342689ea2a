/** The signs that a Raft member has not lost its newest entries. */
export interface EndSigns {
  readonly node: string;
  /** `meta.dets` has the member's term. */
  readonly hasTerm: boolean;
  readonly hasIntactEnd: boolean;
}

/** Whether some member's log is known to be complete. Either sign is enough, unless a voter is lost. */
export function hasCompleteLog(members: readonly EndSigns[], voters: readonly string[]): boolean {
  const hasAllVoters = voters.every((voter) => members.some(({ node }) => node === voter));
  return members.some(({ hasTerm, hasIntactEnd }) =>
    hasAllVoters ? hasTerm || hasIntactEnd : hasTerm && hasIntactEnd,
  );
}
