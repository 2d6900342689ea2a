import { count } from '../../../basics/counting.js';
import {
  hasRecordsAfterCorruption,
  describeCorruption,
  describePreservedTail,
  damageFlaws,
} from './corruption.js';
import type { FileFacts } from '../file-facts.js';
import type { FileFinding } from '../finding.js';

export const torn: FileFinding = {
  term: 'torn',
  aliases: ['torn tail', 'torn write'],
  summary: 'an incomplete write at the end of the file',
  what:
    'The node crashed during a write, so the last record is incomplete or ends in preallocated zeros. That record was never acknowledged. ' +
    'A corrupt acknowledged record can resemble a torn write in three cases: its length field increased, it ends the file in zeros, ' +
    'or it is too large for the node to check fully. Intact records may follow it; see "malachi explain beyond".',
  node: 'On restart, the node discards the torn record and everything after it, unless the file is sealed.',
  next:
    'If inspect finds no later records and prints no warning, restarting is safe. "malachi recover --apply" does the same truncation ' +
    'and quarantines the tail. If inspect warns of a corrupt record or finds later records, do not start the node. Run "malachi repair --node ' +
    'NAME=LOG_DIR --node NAME=LOG_DIR --metadata FILE", with --heal-bits if no replica has the record. ' +
    'If there is no other copy, export the intact records with "malachi salvage" (see salvage).',
  holds: ({ classification }) => classification === 'torn',
  describe: (file) => [...describeCorruption(file), ...describeRestart(file)],
  remedy: (file) =>
    hasRecordsAfterCorruption(file) || (file.sealed && !file.settled) ? 'repair' : null,
  spoilsFrames: true,
  flaws: (facts) => (torn.holds(facts.file) ? damageFlaws(facts).slice(0, 1) : []),
};

/** The warning for a torn tail whose frame is full length. */
export function mayBeRecordText({ format }: Pick<FileFacts, 'format'>): string {
  const frame = format === 'batch' ? 'batch of many records' : 'record';
  return (
    `WARNING: this may be a corrupt ${frame} rather than a torn write, because the frame is full length. ` +
    'malachi repair restores it from another copy, or attempts to reconstruct it with --heal-bits.'
  );
}

function describeRestart(file: FileFacts): string[] {
  const { beyond, sealed, mayBeRecord } = file;
  if (sealed || !beyond) return [describePreservedTail(file)];
  if (beyond.newFrames > 0)
    return [
      `WARNING: a restart of the node would lose ${count(beyond.newFrames, 'intact record')}: it discards this tail.`,
    ];
  const what = beyond.frames === 0 ? 'no intact records' : 'no new records';
  const warning = mayBeRecord
    ? [`${mayBeRecordText(file)} Repair the file before starting the node.`]
    : [];
  return [`A restart of the node discards this tail, which contains ${what}.`, ...warning];
}
