/** The smallest majority: 1 of 1, 2 of 2, 2 of 3, 3 of 4, 3 of 5. Raft and replicated writes both need it. */
export function majorityOf(total: number): number {
  return Math.floor(total / 2) + 1;
}

export function isMajority(count: number, total: number): boolean {
  return count >= majorityOf(total);
}

/** Whether `nodes` include a majority of `members`. Other nodes do not count. */
export function hasMajority(nodes: readonly string[], members: readonly string[]): boolean {
  return isMajority(members.filter((node) => nodes.includes(node)).length, members.length);
}

/**
 * Whether `count` members overlap every majority: 1 of 2, 2 of 3, 2 of 4, 3 of 5. At least one of them then
 * has each acknowledged write, and no further write succeeds without one of them.
 */
export function overlapsEveryMajority(count: number, total: number): boolean {
  return !isMajority(total - count, total);
}
