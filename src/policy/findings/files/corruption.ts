import type { Beyond } from '../../../format/scan/find-frames.js';
import { count, number } from '../../../basics/counting.js';
import type { FileFacts } from '../file-facts.js';
import type { Flaw, SealedFacts } from '../sealed-facts.js';

/** Describes where the corruption starts and which intact records follow it. */
export function describeCorruption({ integrity, beyond, records }: FileFacts): string[] {
  if (!integrity || !beyond) return [];
  const { firstOffset, lastOffset, firstPosition } = beyond;
  const damage =
    `${integrity.reason} at byte ${number(integrity.position)}: ` +
    `${count(integrity.unreadableBytes, 'byte')} unreadable after ${count(records, 'intact record')}.`;
  if (firstPosition === null) return [damage];
  const offsets =
    beyond.records === 1 ? `offset ${firstOffset}` : `offsets ${firstOffset} to ${lastOffset}`;
  return [
    damage,
    `${count(beyond.records, 'intact record')} after the corruption, from byte ` +
      `${number(firstPosition)}: ${offsets}, ${count(beyond.bytes, 'byte')}.${oldVersions(beyond)}`,
  ];
}

export function describePreservedTail({ sealed }: FileFacts): string {
  return `A restart of the node keeps these bytes${sealed ? ': the file is sealed' : ' and refuses appends (damaged_tail)'}.`;
}

/** Whether needed records follow the corruption, excluding duplicates of earlier offsets. */
export function hasRecordsAfterCorruption({ beyond, settled }: FileFacts): boolean {
  return !settled && beyond !== null && beyond.newFrames > 0;
}

/** Describes how other server versions treat the file, if that differs. */
export function describeOtherRules({ otherRules }: Pick<FileFacts, 'otherRules'>): string[] {
  if (!otherRules) return [];
  const { rules, classification, records, action } = otherRules;
  const [these, others] = rules === 'newer' ? ['before', 'since'] : ['since', 'before'];
  const actionText = {
    none: 'change nothing',
    discard_tail: 'discard the rest',
    preserve: 'keep the rest unread',
  }[action];
  return [
    `This result applies to Malachi ${these} 0.26. Versions ${others} 0.26 classify the file as ${classification}, accept ${count(records, 'record')} and ${actionText}. Select your version with --release.`,
  ];
}

/** Describes frames after the corruption that repeat earlier offsets and are safe to discard. */
function oldVersions({ records, newFrames }: Beyond): string {
  const old = records - newFrames;
  if (old === 0) return '';
  const are = old === records ? (old === 1 ? 'It is' : 'They are') : `${number(old)} of them are`;
  const versions = old === 1 ? 'an old version of a record' : 'old versions of records';
  return ` ${are.replace(/^1 of them are/, '1 of them is')} ${versions} stored earlier in the file.`;
}

/** Reports each corrupt byte range of a sealed file. */
export function damageFlaws({ damages, furtherDamages }: SealedFacts): Flaw[] {
  return damages.map(({ position, bytes, offset }, at) => {
    const more = at === damages.length - 1 && furtherDamages > 0 ? `; ${furtherDamages} more` : '';
    return { position, offset, detail: `${bytes} bytes contain no intact record${more}` };
  });
}
