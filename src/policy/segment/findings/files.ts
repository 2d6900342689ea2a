/* Findings in a log file and its sidecars. `kinds.ts` lists them in order of precedence. */
import { count, number, offsetsText } from '../../../basics/counting.js';
import type { Beyond } from '../../../format/scan/find-frames.js';
import type { RulesName } from '../../../format/server-rules.js';
import { hasBadIndex } from '../model/copy-holding.js';
import { goodAfterSettleCopy } from './copies.js';
import type { CopyFinding } from './copy-facts.js';
import { SCRUB_NEEDS_METADATA, SEAL_MAY_EXPLAIN } from './declared-loss.js';
import type { FileFacts, IndexReport } from './file-facts.js';
import type { FileFinding } from './finding.js';
import { changesIn } from './logs.js';
import type { Flaw, SealedFacts, ExpectedEnd } from './sealed-facts.js';

/** Describes where the corruption starts and which intact records follow it. */
function describeCorruption({ integrity, beyond, records }: FileFacts): string[] {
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

function describePreservedTail({ sealed, mayBeDeclared }: FileFacts): string[] {
  const restart = `A restart of the node keeps these bytes${sealed ? ': the file is sealed' : ' and refuses appends (damaged_tail)'}.`;
  return mayBeDeclared ? [restart, SEAL_MAY_EXPLAIN] : [restart];
}

/** Whether needed records follow the corruption, excluding duplicates of earlier offsets. */
export function hasRecordsAfterCorruption({ beyond, settled }: FileFacts): boolean {
  return !settled && beyond !== null && beyond.newFrames > 0;
}

const RELEASES: Readonly<Record<RulesName, string>> = {
  older: 'before 0.26',
  newer: '0.26 to 0.29',
  '0.30': 'since 0.30',
};

/** Describes how other server versions treat the file, if that differs. */
export function describeOtherRules({ otherRules }: Pick<FileFacts, 'otherRules'>): string[] {
  if (!otherRules) return [];
  const { rules, classification, records, action } = otherRules;
  const actionText = {
    none: 'change nothing',
    discard_tail: 'discard the rest',
    preserve: 'keep the rest unread',
  }[action];
  return [
    `This result depends on the Malachi version. Versions ${RELEASES[rules]} classify the file as ${classification}, accept ${count(records, 'record')} and ${actionText}. Select your version with --release.`,
  ];
}

/** Describes frames after the corruption that repeat earlier offsets and are safe to discard. */
function oldVersions({ records, newFrames }: Beyond): string {
  const old = records - newFrames;
  if (old === 0) return '';
  const subject = old < records ? `${number(old)} of them` : old === 1 ? 'It' : 'They';
  const versions = old === 1 ? 'is an old version of a record' : 'are old versions of records';
  return ` ${subject} ${versions} stored earlier in the file.`;
}

/** Reports each corrupt byte range of a sealed file. */
function damageFlaws({ file, damages, furtherDamages, loss }: SealedFacts): Flaw[] {
  const hint = loss === 'unknown' && !file.holes ? SCRUB_NEEDS_METADATA : '';
  return damages.map(({ position, bytes, offset }, at) => {
    const more = at === damages.length - 1 && furtherDamages > 0 ? `; ${furtherDamages} more` : '';
    return { position, offset, detail: `${bytes} bytes contain no intact record${more}${hint}` };
  });
}

export const torn: FileFinding = {
  term: 'torn',
  aliases: ['torn tail', 'torn write'],
  summary: 'an incomplete write at the end of the file',
  what:
    'The node crashed during a write, so the last record is incomplete or ends in preallocated zeros. That record was never acknowledged. ' +
    'A corrupt acknowledged record can resemble a torn write. Before Malachi 0.30, that happens if its length field increased, it ends the file in zeros, ' +
    'or it is too large for the node to check fully. Since 0.30, it happens only if its data ends in zeros, or it has a second fault. Intact records may follow it; see "malachi explain beyond".',
  node: 'On restart, the node discards the torn record and everything after it, unless the file is sealed.',
  next:
    'If inspect finds no later records and prints no warning, a restart loses no record of this file. Other replicas may still ' +
    'have more records, so run "malachi diagnose" first. "malachi recover --apply" does the same truncation ' +
    'and quarantines the tail. If inspect warns of a corrupt record or finds later records, recover refuses the file. Do not start the node. Run "malachi diagnose ' +
    'TARGETS --plan-out plan.json" with the volumes of all nodes, and apply the plan. ' +
    'If there is no other copy, export the intact records with "malachi salvage" (see salvage).',
  holds: ({ classification }) => classification === 'torn',
  describe: (file) => [...describeCorruption(file), ...describeRestart(file)],
  remedy: (file) => {
    const mayLackRecords = file.sealed ? !file.settled : file.mayBeRecord;
    return hasRecordsAfterCorruption(file) || mayLackRecords ? 'repair' : null;
  },
  spoilsFrames: true,
  flaws: (facts) => (torn.holds(facts.file) ? damageFlaws(facts).slice(0, 1) : []),
};

/** The warning for a torn tail whose frame is full length. */
function mayBeRecordText({ format }: Pick<FileFacts, 'format'>): string {
  const frame = format === 'batch' ? 'batch of many records' : 'record';
  return (
    `WARNING: this may be a corrupt ${frame} rather than a torn write, because the frame is full length. ` +
    'A repair restores it from another copy, or attempts to reconstruct it.'
  );
}

function describeRestart(file: FileFacts): string[] {
  const { beyond, sealed, mayBeRecord } = file;
  if (sealed || !beyond) return describePreservedTail(file);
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

export const rot: FileFinding = {
  term: 'rot',
  aliases: ['bit rot'],
  summary: 'a corrupt record, possibly followed by intact records',
  what: 'Bytes changed after they were written: a checksum or a frame header is invalid. Earlier records are intact, and later records often are.',
  node: 'On restart, the node preserves the file, serves only the records before the corruption, and refuses appends (damaged_tail).',
  next:
    'Run "malachi diagnose TARGETS --plan-out plan.json" with the volumes of all nodes, and follow its advice. A plan works even if every replica ' +
    'is corrupt at a different position. If there is no other copy, export the intact records with "malachi salvage" (see salvage).',
  holds: ({ classification }) => classification === 'rot',
  describe: (file) => [...describeCorruption(file), ...describePreservedTail(file)],
  remedy: (file) => (file.settled ? null : 'repair'),
  spoilsFrames: true,
  // In a torn file, the first corrupt range is reported as the tear.
  flaws: (facts) => damageFlaws(facts).slice(rot.holds(facts.file) ? 0 : 1),
};

export const unreadableFrame: FileFinding = {
  term: 'unreadable_frame',
  aliases: ['unreadable_batches', 'first_unreadable_position'],
  summary: 'a frame that has a valid checksum but cannot be decoded',
  what: 'A batch fails to decompress, is malformed or contradicts its header, or a record has inconsistent lengths. The frame was written that way.',
  node: 'Since 0.26, the node counts these records and reports no error, but consumers cannot read past them.',
  next: 'Run "malachi repair" to restore the records from another replica. If no replica has them, see placeholder.',
  counted: 'with unreadable frames',
  holds: (file) => file.unreadableBatches.length > 0,
  describe: (file) =>
    file.unreadableBatches.slice(0, 1).map(({ position, firstOffset: first, records }) => {
      const offsets = offsetsText({ first, last: first + BigInt(records - 1) });
      return `${count(file.unreadableBatches.length, 'frame')} with a valid checksum cannot be decoded, the first at byte ${number(position)}: ${offsets}. The node reports no error, but consumers cannot read past this position.`;
    }),
  remedy: () => 'repair',
  scrubbedAs: 'rot',
  flaws: ({ file }) =>
    file.unreadableBatches.map(({ position, firstOffset, records }) => ({
      position,
      offset: firstOffset,
      detail: `a batch has a valid checksum, but its ${records} records cannot be decoded`,
    })),
};

export const lostEnd: FileFinding = {
  term: 'lost_end',
  aliases: ['named_end'],
  summary: 'a sealed file that lacks records listed in its index or manifest',
  what:
    'The file was truncated or zeroed at a record boundary, so the remaining frames are valid. The index and manifest ' +
    'are the evidence of the loss, so reindex leaves them unchanged. Records after the last index entry may also be lost.',
  node: 'The node reports a bad index and serves the remaining records.',
  next: 'Run "malachi repair" with the other replicas and the metadata. It restores the records, or corrects the sidecars to match the seal.',
  counted: 'with a lost end',
  holds: (file) => file.lostEnd !== undefined,
  describe: ({ lostEnd: offsets }) =>
    offsets
      ? [
          `Records are missing at the end of the file: ${offsetsText(offsets)}, and possibly more. Keep the index and manifest as evidence.`,
        ]
      : [],
  remedy: () => 'repair',
  scrubbedAs: 'gaps',
  flaws: (facts) => {
    // With a known end or baseline, other findings report the loss more precisely.
    const detail = facts.end || changesIn(facts).length > 0 ? null : signOfLoss(facts);
    const { validBytes: position, nextOffset: offset } = facts.file;
    return detail === null ? [] : [{ position, offset, detail }];
  },
};

function signOfLoss({ file, marked }: SealedFacts): string | null {
  if (file.lostEnd) {
    const { first, last } = file.lostEnd;
    return `offsets ${first} to ${last} or more are missing at its end, according to the index or manifest`;
  }
  // The server seals a file with holes as it is, including its blank tail.
  if (!marked || file.holes || file.classification !== 'blank') return null;
  return `the file ends in ${file.fileBytes - file.validBytes} zero bytes; sealing removes padding, so records were overwritten`;
}

/** Whether the sidecars list expected records that are missing. If so, do not rebuild them. */
function provesLoss(file: FileFacts, end: ExpectedEnd | null = null): boolean {
  return file.lostEnd !== undefined && (end === null || file.nextOffset < end.endOffset);
}

export const badIndex: FileFinding & CopyFinding = {
  term: 'bad_index',
  aliases: ['bad index', 'index', 'sidecar', 'sidecar index'],
  summary: 'a sidecar index with invalid entries',
  what:
    'The .idx file maps offsets to byte positions in a sealed log file. An entry points to the wrong position, ' +
    'the entries are out of order, or the size is not a multiple of 16. The records are intact: the index is only a hint ' +
    'and has no checksum. reindex also reports "missing" indexes and "other" ones (valid, with a different interval). ' +
    'As the state of a copy, it also covers a bad manifest (see bad_manifest).',
  node: 'The node reports the index and falls back to a slower scan from the start of the file.',
  next: 'Rebuild the index with "malachi reindex PATH --apply".',
  tone: 'work',
  meaning: 'The records are intact, but a sidecar index or manifest is wrong.',
  counted: 'with a bad index',
  holds: (file) => file.index.status === 'bad' && !provesLoss(file),
  describe: ({ index }) => [`The sidecar index ${faultOf(index)}. ${ONLY_SLOWER}`],
  remedy: () => 'reindex',
  flaws: ({ file, end }) => {
    const { status, detail, position } = file.index;
    if (status !== 'bad' || detail === null || provesLoss(file, end)) return [];
    return [{ position: Number(position), offset: null, detail }];
  },
  // Settle rebuilds the index anyway.
  appliesToCopy: (facts) =>
    'copy' in facts && hasBadIndex(facts.copy) && !goodAfterSettleCopy.appliesToCopy(facts),
};

const ONLY_SLOWER = 'Reads are still correct, but slower.';

function faultOf({ detail, position }: IndexReport): string {
  if (detail === 'trailing_bytes') return 'ends inside an entry or is too large for this file';
  const fault = detail === 'order' ? 'is out of order' : 'does not point to the expected record';
  return `has an entry (position ${position}) that ${fault}`;
}

export const staleIndex: FileFinding = {
  term: 'stale index',
  aliases: ['stale_index', 'partial', 'partial index'],
  summary: 'a sidecar index that is valid but incomplete',
  what:
    'A node indexes the first record and then one record per interval. This index matches no interval: ' +
    'it lacks the first entry (reindex reports "partial") or later entries.',
  node: 'The node finds every record, but reads may be slower.',
  next: 'Rebuild the index with "malachi reindex PATH --apply".',
  counted: 'with a stale index',
  holds: ({ index }) => index.status === 'stale',
  describe: ({ index: { detail, entries } }) => {
    const lack =
      detail === 'first' && entries !== null
        ? `with ${count(entries, 'entry', 'entries')} it lacks the first record`
        : 'its entries are valid, but some are missing';
    return [`The sidecar index is stale: ${lack}. ${ONLY_SLOWER}`];
  },
  remedy: () => 'reindex',
  scrubbedAs: 'bad_index',
  // Do not alert on missing later entries: a backfill appends without updating the index.
  flaws: ({ file }) =>
    file.index.detail === 'first' ? [{ position: 0, offset: null, detail: 'first' }] : [],
};

export const badManifest: FileFinding = {
  term: 'bad_manifest',
  aliases: ['bad manifest', 'manifest'],
  summary: 'a manifest that does not match its log file',
  what:
    'Since 0.26, each sealed .log has a .manifest with its record count, size and checksum. This manifest is truncated, ' +
    'describes different records, or belongs to an empty file, which must have none. The records are intact. ' +
    'The manifest of an unsealed file is only a cache and is never reported.',
  node:
    'The node trusts a manifest with the right size without reading the log file, so it may misjudge the copy. ' +
    'The manifest of an empty file crashes its scrubber, which then never checks later segments.',
  next: 'Run "malachi reindex PATH --apply". It rebuilds the manifest, or removes that of an empty file. It keeps a manifest that declares lost offsets: run "malachi diagnose" instead.',
  counted: 'with a bad manifest',
  holds: (file) => file.manifest.status === 'bad' && !provesLoss(file),
  describe: ({ records, holes }) => [
    records === 0 && !holes
      ? "The file has no records, but a manifest. That crashes the node's scrubber, which then never checks later segments."
      : 'The manifest does not match the records. A node trusts the manifest without reading them.',
  ],
  // No scan can rebuild a manifest that declares holes, so reindex leaves it.
  remedy: ({ holes }) => (holes ? 'repair' : 'reindex'),
  scrubbedAs: 'bad_index',
  flaws: ({ file, end }) =>
    file.manifest.status === 'bad' && !provesLoss(file, end)
      ? [{ position: null, offset: null, detail: 'manifest' }]
      : [],
};

export const outOfSequence: FileFinding = {
  term: 'out of sequence',
  aliases: ['out_of_sequence'],
  summary: 'records whose offsets are not consecutive',
  what:
    "A record's offset must equal the file's base offset plus the number of preceding records. These records " +
    'have different offsets. Their checksums are valid, so they were written that way.',
  node: 'Before 0.26, nodes count records by position and ignore the stored offset. For later versions, see bad_offset.',
  next: 'Run "malachi compare", then repair the copy from a good replica.',
  counted: 'out of sequence',
  holds: ({ offsets }) => offsets.outOfSequence > 0,
  describe: ({ offsets: { outOfSequence: records, firstOutOfSequencePosition: position } }) =>
    position === null
      ? []
      : [
          `${count(records, 'record')} out of sequence, the first at byte ${number(position)}: the stored offset does not match the record's position in the file.`,
        ],
  remedy: () => 'repair',
  scrubbedAs: 'gaps',
  flaws: ({ file }) => {
    const { outOfSequence: records, firstOutOfSequencePosition: position } = file.offsets;
    const detail = `${records} records have an offset that does not match their position in the file`;
    return outOfSequence.holds(file) ? [{ position, offset: null, detail }] : [];
  },
};
