import type { CopyNeed, SegmentFinding } from '../segment-facts.js';

export const damageCutOff: SegmentFinding = {
  term: 'cut off',
  summary: 'damage at the end of a copy that may have been records',
  what:
    'No seal and no other copy tells where the copy is to end. A repair ends it behind its last whole record. ' +
    'It also cuts off records whose offsets have no place in the segment, and replaces versions behind a damage by those that other nodes read.',
  next: 'Keep the copy first, as "malachi diagnose" says: see keep and heal.',
  tell: (segments) =>
    segments.flatMap(({ segment, copies }) =>
      copies.filter(losesDamage).map(({ node, reason }) => `${segment} on ${node}: ${reason}.`),
    ),
};

/** Whether repairing cuts off damage that may have been records, for nobody knows where the copy is to end. */
export function losesDamage({ need, reason }: CopyNeed): boolean {
  return need === 'repair' && reason !== null;
}
