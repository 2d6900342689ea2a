import { join } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import { readSettledClaim, type RecordsEnd } from '../../documents/inventory.js';
import { readProblems } from '../../documents/inventory-head.js';
import { parseJson, type JsonNode } from '../../json/json-node.js';
import { decodeUtf8 } from '../../json/document-text.js';
import type { Disk } from '../../disk/disk.js';
import { fileStem, LOG_SUFFIX, shardName } from '../../format/layout/names.js';
import { TAIL_CLASSES } from '../../format/scan/tail.js';
import {
  intactEndOf,
  unmeasured,
  COPY_STATUSES,
  type ComparedFile,
  type CopyHolding,
  type SegmentGap,
} from '../../policy/segment/model/copy-holding.js';
import type { DigestedRange } from '../../policy/segment/model/digested-range.js';
import type { Digests } from '../../policy/segment/digests/digests.js';
import { sizeWithin } from '../../policy/segment/digests/size-bounds.js';
import type { OffsetRange } from '../../basics/offset-ranges.js';
import { writtenBytesOf } from '../reading/probe-reading.js';
import {
  framesEndOf,
  type LogTail,
  type SizeBounds,
  type TailFrames,
} from '../../policy/segment/model/evidence.js';
import type { Seal } from '../../control-plane/seal.js';
import type { ScannedLogFile } from '../../policy/overruns/seal-decision.js';
import type { CopyReading } from '../reading/copy-reading.js';
import { oneOf } from '../../json/json-fields.js';
import type { EntryLocation } from './entry-index.js';
import type { EntryTexts } from './entry-texts.js';
import type { StrayFile } from '../../policy/segment/model/stray-file.js';
import { readLostStretches } from '../../control-plane/lost-offsets.js';
import { endOfRecords } from '../../policy/common/file-offsets.js';
import { withHolesOfSeal } from './unreleased-holes.js';

export interface InventoryEntry {
  /** Equivalent to the result of reading the copy's files. */
  readonly reading: CopyReading;
  readonly digests: Digests;
  /** Relative to the node's log directory. */
  readonly directory: string;
  /** Why commands would refuse to change the copy; `null` if it can be changed. */
  readonly refusal: string | null;
}

/** Loads the inventory entries of a segment's copies; `null` for a copy without an entry. */
export function readEntries(
  disk: Disk,
  texts: EntryTexts,
  places: readonly (EntryLocation | null)[],
  seal: Seal | null,
): (InventoryEntry | null)[] {
  const byFingerprint = new Map<number, InventoryEntry>();
  return places.map((place) => {
    if (!place) return null;
    const copy =
      byFingerprint.get(place.fingerprint) ??
      withHolesOfSeal(readInventoryEntry(place, texts.read(disk, place), seal), seal);
    byFingerprint.set(place.fingerprint, copy);
    return copy;
  });
}

/**
 * Parses one copy's inventory entry.
 *
 * @param seal the segment's seal from the metadata, if it is sealed.
 * @throws {InvalidInputError} if the entry is malformed.
 */
function readInventoryEntry(
  { inventory, segment }: EntryLocation,
  text: Uint8Array,
  seal: Seal | null,
): InventoryEntry {
  const copy = parseJson(inventory, decodeUtf8(inventory, text));
  const nameField = copy.field('segment');
  if (nameField.value !== segment) {
    throw nameField.error(
      `${JSON.stringify(segment)} (the inventory changed while it was being read)`,
    );
  }
  const log = copy.field('log').object("a summary of the copy's records, an object");
  const problems = readProblems(copy);
  const holding = readFacts(log);
  const ranges = [...log.field('ranges').elements('an array of ranges')].map(readRange);
  const doubtful = readOffsetRanges(log.field('doubtful'));
  const isRead = holding.status !== 'unreadable';
  const files = [...log.field('files').elements('an array of files')];
  const scanned = isRead ? scannedFiles(files, holding.files, ranges, seal) : null;
  const shard = copy.field('shard').nullable((number) => shardName(number.u64()));
  const directory = shard === null ? segment : join(shard, segment);
  const first = log.has('first_timestamp') && {
    firstTimestamp: log.field('first_timestamp').u64(),
  };
  const tail = log.has('tail') && { tail: readTail(log.field('tail')) };
  return {
    reading: {
      holding,
      problems,
      scanned,
      ...first,
      ...tail,
      ...(shard !== null && { shard }),
      ...(!isRead && { storedBytes: copy.field('stored_bytes').nullable((size) => size.u64()) }),
      ...readSettledClaim(copy),
      ...(copy.has('stray_files') && { strayFiles: readStrayFiles(copy.field('stray_files')) }),
      ...(copy.has('has_other_contents') && { hasOtherContents: true }),
      ...(copy.has('nested_logs') && { nestedLogs: readPaths(copy.field('nested_logs')) }),
      ...(copy.has('differs_from_live') && { differsFromLive: true }),
      ...(copy.has('extends_live') && { extendsLive: true }),
      ...(copy.has('replaced_offsets') && {
        replacedOffsets: readOffsetRanges(copy.field('replaced_offsets')),
      }),
      ...(copy.has('unfinished') && { unfinished: copy.field('unfinished').text('a command') }),
    },
    digests: {
      ranges,
      doubtful,
      ...(log.has('in_place') && { inPlace: readOffsetRanges(log.field('in_place')) }),
      ...(log.has('unverified') && { unverified: readOffsetRanges(log.field('unverified')) }),
      ...first,
      ...tail,
    },
    directory,
    refusal: copy.has('refusal') ? copy.field('refusal').text('a sentence') : null,
  };
}

/** Reads where the records of a copy end, from the `log` of its entry. */
export function readRecordsEnd(log: JsonNode): RecordsEnd {
  const holding = readFacts(log);
  const endOffset = intactEndOf(holding);
  const tail = log.has('tail') ? readTail(log.field('tail')) : undefined;
  return {
    endOffset,
    framesEndOffset: framesEndOf(tail, endOffset),
    writtenBytes: writtenBytesOf(holding, tail),
  };
}

function readFacts(log: JsonNode): CopyHolding {
  const status = oneOf(log.field('status'), COPY_STATUSES);
  if (status === 'missing' || status === 'unreadable') return unmeasured(status);
  return {
    status,
    fenced: log.field('fenced').boolean(),
    records: readNumber(log.field('records')),
    bytes: readNumber(log.field('bytes')),
    firstOffset: log.field('first_offset').nullable((offset) => offset.u64()),
    nextOffset: log.field('next_offset').nullable((offset) => offset.u64()),
    gaps: [...log.field('gaps').elements('an array of gaps')].map(readGap),
    digest: log.field('digest').text('an MD5 digest'),
    trailing: readNumber(log.field('trailing')),
    files: [...log.field('files').elements('an array of files')].map(readFile),
    ...(log.has('filled') && {
      filled: readOffsetRanges(log.field('filled')),
    }),
    ...(log.has('unfinished_write') &&
      log.field('unfinished_write').boolean() && { unfinishedWrite: true }),
    ...(log.has('lost_if_sealed') && {
      lostIfSealed: [...log.field('lost_if_sealed').elements('an array of offsets')].map(
        (range) => ({
          first: range.object('offsets, an object').field('first').u64(),
          last: range.field('last').nullable((offset) => offset.u64()),
        }),
      ),
    }),
    ...(log.has('behind_damage') && {
      behindDamage: [...log.field('behind_damage').elements('an array of offsets')].map((run) => {
        const discarded = run.field('discarded').boolean();
        // Older inventories lack this key.
        const doubtful = run.has('doubtful') && run.field('doubtful').boolean();
        return { ...readOffsetRange(run), discarded, doubtful };
      }),
    }),
  };
}

function readTail(tail: JsonNode): LogTail {
  const framesEnd = tail.field('frames_end_offset');
  return {
    sealed: tail.object('the end of its last file, an object').field('sealed').boolean(),
    damagedBytes: readNumber(tail.field('damaged_bytes')),
    ...(tail.has('declared_end') && { declaredEnd: tail.field('declared_end').u64() }),
    ...(tail.has('frames') && { frames: readTailFrames(tail.field('frames')) }),
    ...(framesEnd.value !== undefined && {
      framesEndOffset: framesEnd.value === null ? null : framesEnd.u64(),
    }),
    unfinished: tail.field('unfinished').boolean(),
  };
}

function readTailFrames(frames: JsonNode): TailFrames {
  return {
    end: frames.object('the frames of a corrupt tail, an object').field('end').u64(),
    position: readNumber(frames.field('position')),
    unidentifiedBytes: readNumber(frames.field('unidentified_bytes')),
  };
}

function readNumber(node: JsonNode): number {
  return Number(node.u64());
}

function readFile(file: JsonNode): ComparedFile {
  return {
    baseOffset: file.object('a file, an object').field('base_offset').u64(),
    size: readNumber(file.field('size')),
    md5: file.field('md5').text('an MD5 digest'),
    records: readNumber(file.field('records')),
    valid: readNumber(file.field('valid')),
    ...(file.has('holes') && { holes: readLostStretches(file.field('holes'), 0n) }),
    ...(file.has('logical_bytes') && { logicalBytes: readNumber(file.field('logical_bytes')) }),
    ...(file.has('record_bytes') && { recordBytes: readNumber(file.field('record_bytes')) }),
    ...(file.has(UNREADABLE) && { firstUnreadablePosition: readNumber(file.field(UNREADABLE)) }),
    ...(file.has('named_end') && { namedEnd: file.field('named_end').u64() }),
    ...(file.has(OUT_OF_SEQUENCE) && {
      firstOutOfSequencePosition: readNumber(file.field(OUT_OF_SEQUENCE)),
    }),
  };
}

const UNREADABLE = 'first_unreadable_position';
const OUT_OF_SEQUENCE = 'first_out_of_sequence_position';

function readGap(gap: JsonNode): SegmentGap {
  return {
    segment: gap.object('a gap, an object').field('segment').text("a directory's name"),
    kind: oneOf(gap.field('kind'), ['missing', 'overlap']),
    first: gap.field('first').u64(),
    last: gap.field('last').u64(),
    after: gap.field('after').text('a path'),
    before: gap.field('before').text('a path'),
  };
}

function readOffsetRanges(list: JsonNode): OffsetRange[] {
  return [...list.elements('an array of offsets')].map(readOffsetRange);
}

function readOffsetRange(range: JsonNode): OffsetRange {
  const first = range.object('offsets, an object').field('first').u64();
  return { first, last: range.field('last').u64() };
}

function readRange(range: JsonNode): DigestedRange {
  const { first, last } = readOffsetRange(range);
  return {
    first,
    last,
    records: readNumber(range.field('records')),
    bytes: readNumber(range.field('bytes')),
    sha256: range.field('sha256').text('a SHA-256 digest'),
    ...(range.has('checksums') && { checksums: range.field('checksums').text('base64') }),
  };
}

function scannedFiles(
  nodes: readonly JsonNode[],
  files: readonly ComparedFile[],
  ranges: readonly DigestedRange[],
  seal: Seal | null,
): ScannedLogFile[] {
  let bytesBefore = 0;
  return files.map((file, at): ScannedLogFile => {
    const { baseOffset, size, records, valid, firstOutOfSequencePosition: other } = file;
    // In a record file with holes, the valid prefix also has corrupt bytes.
    const { logicalBytes = file.recordBytes ?? valid, firstUnreadablePosition } = file;
    const node = itemAt(nodes, at);
    const classification = oneOf(node.field('classification'), TAIL_CLASSES);
    const isWithinSeal = seal === null || seal.endOffset >= endOfRecords(file);
    const recordsBelowEnd = isWithinSeal
      ? records
      : Math.max(0, Number(seal.endOffset - baseOffset));
    const bytesBelowEnd = isWithinSeal
      ? logicalBytes
      : nearestTo(
          Number(seal.byteSize) - bytesBefore,
          sizeWithin(ranges, baseOffset, seal.endOffset),
        );
    bytesBefore += bytesBelowEnd;
    return {
      name: fileStem(baseOffset) + LOG_SUFFIX,
      baseOffset,
      sizeBytes: size,
      records,
      ...(file.holes && { holes: file.holes }),
      validBytes: valid,
      recordsBelowEnd,
      // An inventory does not record the byte position of the sealed end in a batch file.
      bytesBelowEnd: file.logicalBytes === undefined ? bytesBelowEnd : valid,
      format: file.logicalBytes === undefined ? 'record' : 'batch',
      logicalBytes,
      logicalBytesBelowEnd: bytesBelowEnd,
      ...(firstUnreadablePosition !== undefined && { firstUnreadablePosition }),
      classification,
      framesBeyond: readNumber(node.field('frames_beyond')),
      ...(other !== undefined && { firstOutOfSequencePosition: other }),
    };
  });
}

/**
 * Assumes that a copy matches its sealed size unless its ranges rule that out. The assessment
 * reports the uncertainty.
 */
function nearestTo(bytes: number, { least, most }: SizeBounds): number {
  return Math.min(Math.max(bytes, least), most);
}

function readPaths(list: JsonNode): string[] {
  return [...list.elements('an array')].map((path) => path.text('a path'));
}

function readStrayFiles(list: JsonNode): StrayFile[] {
  return [...list.elements('an array of files')].map((file) => ({
    path: file.field('path').text('a path'),
    mayHaveRecords: file.field('may_have_records').value !== false,
  }));
}
