/* The sentences for what the check of a salvage has corrected or could not keep. */
import type { GroupSalvage, SalvageFinding } from '../../policy/advice/plan/plan.js';
import { listOf } from './name-list.js';

const TEXT: Readonly<Record<SalvageFinding['kind'], (names: string) => string>> = {
  reused: (names) =>
    `The files contradict the surviving commands for ${names}, so the stored records are kept. ` +
    'They can include expired and unacknowledged records.',
  unlisted: (names) =>
    `Left unlisted, because they seem to have expired, are manual copies, or every copy is lost: ${names}.`,
  deleted_topic: (names) =>
    `Left unlisted, because their topic seems to have been deleted: ${names}. A later topic of the same name keeps its own ranges.`,
  joined_topic: (names) =>
    `A topic may have been deleted and created again at ${names}. The files do not prove that, so its lower ranges stay listed. ` +
    'If you did delete the topic, move the directories of those ranges out of every log directory, and plan again.',
  saved: (names) =>
    `The files contradict the saved metadata of ${names}, so it is ignored for the whole range.`,
  donor: (names) =>
    `Not restored from the donors, because they do not continue the remaining segments and may have expired: ${names}.`,
  rewound: (names) =>
    `Consumer groups that are moved back, because they would skip new records: ${names}. ` +
    'The records that they had read beyond that point have expired or are lost.',
  hold: (names) =>
    `The legal hold of ${names} is not in effect, because nothing else remains of the topic, or the new Raft log's machine version is too low for holds.`,
  binding: (names) =>
    `The policy of ${names} is not bound, because nothing else remains of the topic, or the new Raft log's machine version is too low for the binding.`,
  purge: (names) =>
    `A surviving purge of ${names} is not in effect. Unless the server refused it too, repeat it.`,
  early_purge: (names) =>
    `A purge after the lost entries hides stored records of ${names}. ` +
    'If the server had refused it, as under a legal hold, export them with malachi dump before you apply the plan.',
  shortened_purge: (names) =>
    `A surviving purge of ${names} would hide new records, so it now ends after the last stored record. ` +
    'Repeat the purge if you restore later records from a backup.',
};

export function findingSentences({ findings = [] }: GroupSalvage): string[] {
  const nameOf = ({ kind, topic, subject }: SalvageFinding): string =>
    kind === 'rewound' ? `${subject} (${topic})` : subject;
  return [...Map.groupBy(findings, ({ kind }) => kind)].map(([kind, list]) =>
    TEXT[kind](listOf(list.map(nameOf))),
  );
}
