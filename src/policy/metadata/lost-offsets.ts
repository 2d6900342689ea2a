/* A manifest can declare lost offsets that the metadata omits. It is the better evidence, so no copy is changed. */
export const LOST_OFFSETS = 'ELOSTOFFSETS';

export function omittedHolesText(segment: string): string {
  return `${segment}: refused, a manifest declares lost offsets that the metadata omits. Use the nodes' Raft state, or save a new snapshot with "malachi metadata"`;
}
