import type { Beyond } from '../../../format/scan/resync.js';
import { count, number } from '../../../basics/counting.js';
import type { FileFacts } from '../file-facts.js';
import type { Flaw, SealedFacts } from '../sealed-facts.js';

/** Where the good frames of a torn or rotten file end, and what is whole behind that. */
export function tellDamage({ integrity, beyond, records }: FileFacts): string[] {
  if (!integrity || !beyond) return [];
  const { firstOffset, lastOffset, firstPosition } = beyond;
  const damage =
    `${integrity.reason} at byte ${number(integrity.position)}: ` +
    `${count(integrity.unreadableBytes, 'byte')} unreadable behind ${count(records, 'good record')}.`;
  if (firstPosition === null) return [damage];
  const offsets =
    beyond.records === 1 ? `offset ${firstOffset}` : `offsets ${firstOffset} to ${lastOffset}`;
  return [
    damage,
    `${count(beyond.records, 'whole record')} behind the damage, from byte ` +
      `${number(firstPosition)}: ${offsets}, ${count(beyond.bytes, 'byte')}.${oldVersions(beyond)}`,
  ];
}

export function tellPreserved({ sealed }: FileFacts): string {
  return `A restart of the node keeps these bytes${sealed ? ': the file is sealed' : ' and refuses appends (damaged_tail)'}.`;
}

/** Whether whole records stand behind the damage that the file does not hold in front of it, and is to hold. */
export function hasRecordsBehind({ beyond, settled }: FileFacts): boolean {
  return !settled && beyond !== null && beyond.newFrames > 0;
}

/** What nodes of other releases do to the file, where that is something else. */
export function tellOtherRules({ otherRules }: Pick<FileFacts, 'otherRules'>): string[] {
  if (!otherRules) return [];
  const { rules, classification, records, action } = otherRules;
  const [these, others] = rules === 'newer' ? ['before', 'since'] : ['since', 'before'];
  const deed = {
    none: 'change nothing',
    discard_tail: 'discard the rest',
    preserve: 'keep the rest unread',
  }[action];
  return [
    `Judged as nodes ${these} 0.26 do. Those ${others} call it ${classification}, take ${count(records, 'record')} and ${deed}; --release says which run here.`,
  ];
}

/** What of the frames behind a damage is no loss. */
function oldVersions({ records, newFrames }: Beyond): string {
  const old = records - newFrames;
  if (old === 0) return '';
  const are = old === records ? (old === 1 ? 'It is' : 'They are') : `${number(old)} of them are`;
  const versions = old === 1 ? 'an old version of a record' : 'old versions of records';
  return ` ${are.replace(/^1 of them are/, '1 of them is')} ${versions} that the file holds in front of it.`;
}

/** Each stretch of a sealed file that holds no whole record. */
export function damageFlaws({ damages, furtherDamages }: SealedFacts): Flaw[] {
  return damages.map(({ position, bytes, offset }, at) => {
    const more = at === damages.length - 1 && furtherDamages > 0 ? `; ${furtherDamages} more` : '';
    return { position, offset, detail: `${bytes} bytes hold no whole record${more}` };
  });
}
