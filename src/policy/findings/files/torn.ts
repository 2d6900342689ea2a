import { count } from '../../../basics/counting.js';
import { hasRecordsBehind, tellDamage, tellPreserved, damageFlaws } from './damage.js';
import type { FileFacts } from '../file-facts.js';
import type { FileFinding } from '../finding.js';

export const torn: FileFinding = {
  term: 'torn',
  aliases: ['torn tail'],
  summary: 'a write that did not finish, at the end of the file',
  what:
    'The node died while it wrote. The file ends inside a record, or, in preallocated space, a record ' +
    'gives out into zeros. Nobody was told that such a record is safe. But a rotted record, which was, can look the same: ' +
    'where its length field grew, where it is the last one and ends in zeros, or where it is so large ' +
    'that the node sees a part of it. Whole records may then stand behind it: see beyond.',
  node: 'A restart discards the tail of a file that is not sealed, and all that stands behind it.',
  next:
    'Where inspect finds nothing beyond and gives no warning, nothing is lost by a restart, and "malachi recover --apply" ' +
    'does the same with a quarantine. Where it says that the tail may be a rotted record: repair it, with --heal-bits ' +
    'if no other copy has it. Where it finds records beyond: do not start the node on this file. "malachi repair --node ' +
    'NAME=LOG_ROOT --node NAME=LOG_ROOT --metadata FILE" mends it from what is whole in any copy. Where there ' +
    'is no other copy, "malachi salvage" gets the whole ones: see salvage for what to do with them.',
  holds: ({ classification }) => classification === 'torn',
  tell: (file) => [...tellDamage(file), ...tellRestart(file)],
  remedy: (file) => (hasRecordsBehind(file) || (file.sealed && !file.settled) ? 'repair' : null),
  spoilsFrames: true,
  flaws: (facts) => (torn.holds(facts.file) ? damageFlaws(facts).slice(0, 1) : []),
};

/** Of a torn tail that is written to the end of its record. */
export function mayBeRecordText({ format }: Pick<FileFacts, 'format'>): string {
  const [frame, healing] =
    format === 'batch'
      ? ['batch of many records', '']
      : ['record', ', or tries to make it whole with --heal-bits'];
  return (
    `WARNING: this may be a rotted ${frame}, not a write that did not finish: it is written to its last byte. ` +
    `malachi repair takes it from another copy${healing}.`
  );
}

function tellRestart(file: FileFacts): string[] {
  const { beyond, sealed, mayBeRecord } = file;
  if (sealed || !beyond) return [tellPreserved(file)];
  if (beyond.newFrames > 0)
    return [
      `WARNING: a restart of the node would lose ${count(beyond.newFrames, 'whole record')}: it discards this tail.`,
    ];
  const what = beyond.frames === 0 ? 'no whole record' : 'no record that the file does not hold';
  const warning = mayBeRecord ? [`${mayBeRecordText(file)} Do not start the node before.`] : [];
  return [`A restart of the node discards this tail; ${what} is behind it.`, ...warning];
}
