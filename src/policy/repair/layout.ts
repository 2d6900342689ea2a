import { FORMATS } from '../../format/frame-format.js';
import { LOG_SUFFIX, fileStem } from '../../format/layout/names.js';
import { isDamage } from '../../format/scan/tail.js';
import type { Catalogue } from './catalogue.js';
import { segmentFormat, fileAt } from './catalogue.js';
import type { KnownSpan } from './choice.js';
import type { MendFile, MendPiece } from './mend-plan.js';
import type { Holder } from './span.js';

/** A copy of which every record is known, and what it is to hold. */
export interface CopyRange {
  /** Number of its source; `null` for a copy that is missing. */
  readonly source: number | null;
  readonly start: bigint;
  readonly end: bigint;
  /** The end is the recorded one: what stands behind it is not this copy's. */
  readonly isSeal: boolean;
  /** The log is fenced as a whole, so its last file is sealed too. */
  readonly fence: boolean;
  /** By the metadata, nodes write on behind its end. */
  readonly goesOn: boolean;
  /** It is to stay shorter than others are, while a copy that may be longer than all of them is not at hand. */
  readonly isShort: boolean;
  /** A write that did not finish at its end needs no repair where a node drops it. */
  readonly leavesUnfinished: boolean;
}

/** A planned file, and whether the copy's own file of this name holds its records as it stands. */
export interface PlannedFile extends MendFile {
  readonly holds: boolean;
}

/** Records that come from another than the copy itself; both ends included. */
export interface Taken {
  readonly from: string;
  readonly first: bigint;
  readonly last: bigint;
  readonly records: bigint;
}

export interface Layout {
  readonly files: readonly PlannedFile[];
  readonly taken: readonly Taken[];
}

/** A span, and from where it is taken; `null` for a record that was made. */
interface Part {
  readonly span: KnownSpan;
  readonly holder: Holder | null;
}

/**
 * Plans the files of a copy: at the boundaries that it has, and where it has none, at those of the copy that it
 * takes most from.
 *
 * @param spans all of its range, cut at the base offsets of every copy's files.
 */
export function layOut(catalogue: Catalogue, copy: CopyRange, spans: readonly KnownSpan[]): Layout {
  const parts = chooseHolders(catalogue, copy, spans);
  const bases = boundaries(catalogue, copy, parts);
  const ownFiles = new Map(filesOf(catalogue, copy.source).map((file) => [file.baseOffset, file]));
  const format = segmentFormat(catalogue, copy.source);
  const files: PlannedFile[] = [];
  const taken: Taken[] = [];
  let at = 0;
  for (const [n, base] of bases.entries()) {
    const end = bases[n + 1] ?? copy.end;
    const from = at;
    while ((parts[at]?.span.end ?? end + 1n) <= end) at++;
    const own = parts.slice(from, at);
    const isLast = n === bases.length - 1;
    const file = planFile(catalogue, copy, base, own, isLast, ownFiles.get(base));
    // A copy can end inside a batch of the one that it is levelled with: that batch takes the place of the cut one.
    const whole =
      copy.goesOn && !FORMATS[format].countsBySize && !file.kept
        ? fromOneRun(catalogue, own)
        : null;
    files.push({ ...file, format, pieces: whole ?? file.pieces });
    if (!file.kept) for (const part of own) addTaken(taken, catalogue, copy, part);
  }
  return { files, taken };
}

/** From whom each span is taken: the copy itself where it can be, else as far as possible from one alone. */
function chooseHolders(
  { files }: Catalogue,
  { source }: CopyRange,
  spans: readonly KnownSpan[],
): Part[] {
  const sourceOf = ({ run }: Holder): number => fileAt(files, run.file).source;
  let before: Holder | null = null;
  return spans.flatMap((span): Part[] => {
    const { holders, made } = span.version;
    if (made) return [{ span, holder: null }];
    const last = before;
    const own = holders.filter((one) => sourceOf(one) === source);
    const holder: Holder | undefined =
      latest(
        files,
        own.filter(({ run }) => run.chain),
      ) ??
      latest(files, own) ??
      holders.find((one) => one.run === last?.run) ??
      holders.find((one) => last !== null && sourceOf(one) === sourceOf(last)) ??
      holders.find((one) => one.run.chain) ??
      holders[0];
    if (!holder) return [];
    if (sourceOf(holder) !== source) before = holder;
    return [{ span, holder }];
  });
}

/** Of files that overlap, the later one is to hold the records of both. */
function latest(files: Catalogue['files'], holders: readonly Holder[]): Holder | undefined {
  const base = ({ run }: Holder): bigint => files[run.file]?.baseOffset ?? 0n;
  return holders.reduce<Holder | undefined>(
    (best, one) => (best && base(best) >= base(one) ? best : one),
    undefined,
  );
}

/** The base offsets of the copy's files to be, in order. */
function boundaries(catalogue: Catalogue, copy: CopyRange, parts: readonly Part[]): bigint[] {
  const { source, start, end } = copy;
  const bases = new Set([start]);
  const ownFiles = filesOf(catalogue, source);
  // What starts at a recorded end holds none of the records; a log that goes on has an empty file there.
  const own = ownFiles.filter(
    ({ baseOffset }) =>
      baseOffset >= start && (baseOffset < end || (baseOffset === end && !copy.isSeal)),
  );
  for (const { baseOffset } of own) bases.add(baseOffset);
  const behindSealed = copy.goesOn ? endOfSealed(own) : null;
  if (behindSealed !== null && behindSealed < end) bases.add(behindSealed);
  const helper = mostTaken(catalogue, copy, parts);
  let next = 0;
  for (const { baseOffset } of filesOf(catalogue, helper)) {
    if (baseOffset <= start || baseOffset >= end) continue;
    while ((own[next]?.baseOffset ?? end) <= baseOffset) next++;
    const before = own[next - 1];
    // Inside a file that is damaged, its own end is what the next one's name says.
    const isFree =
      !before ||
      (before.verdict !== 'torn' &&
        before.verdict !== 'rot' &&
        before.baseOffset + BigInt(before.records) <= baseOffset);
    if (isFree) bases.add(baseOffset);
  }
  return [...bases].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
}

type NamedFile = Catalogue['files'][number] & { readonly baseOffset: bigint };

function filesOf({ files }: Catalogue, source: number | null): NamedFile[] {
  return files
    .filter((file): file is NamedFile => file.source === source && file.baseOffset !== null)
    .sort((a, b) => (a.baseOffset < b.baseOffset ? -1 : 1));
}

/** Where the last file ends if it is sealed and sound: a node begins a new one there. */
function endOfSealed(own: readonly NamedFile[]): bigint | null {
  const last = own.at(-1);
  if (last?.sealed !== true || isDamage(last.verdict)) return null;
  return last.baseOffset + BigInt(last.records);
}

/** The other source that most of the records come from. */
function mostTaken({ files }: Catalogue, { source }: CopyRange, parts: readonly Part[]) {
  const taken = new Map<number, bigint>();
  for (const { span, holder } of parts) {
    const from = holder && files[holder.run.file]?.source;
    if (from === null || from === undefined || from === source) continue;
    taken.set(from, (taken.get(from) ?? 0n) + span.end - span.first);
  }
  let most: number | null = null;
  for (const [from, records] of taken) {
    if (most === null || records > (taken.get(most) ?? 0n)) most = from;
  }
  return most;
}

function planFile(
  catalogue: Catalogue,
  copy: CopyRange,
  base: bigint,
  parts: readonly Part[],
  isLast: boolean,
  own: NamedFile | undefined,
): Omit<PlannedFile, 'format'> {
  const pieces: MendPiece[] = [];
  let bytes = 0;
  let records = 0;
  for (const { span, holder } of parts) {
    addPiece(pieces, catalogue, span, holder);
    bytes += span.version.bytes;
    records += Number(span.end - span.first);
  }
  const name = fileStem(base) + LOG_SUFFIX;
  const planned = { name, baseOffset: base, bytes, records, pieces };
  // Its frames from the front on, in one piece: so they are its chain's.
  const [piece] = pieces;
  const isOwn =
    own !== undefined &&
    (pieces.length === 0 ||
      (pieces.length === 1 &&
        piece?.kind === 'range' &&
        piece.path === own.path &&
        piece.position === 0));
  const badIndex = own?.badIndex === true;
  const kept = isOwn && own.validBytes === bytes && own.sizeBytes === bytes;
  // A node writes on in the last file of a log that goes on, unless that was sealed before.
  const isSealed = own?.sealed === true && (kept || !copy.goesOn);
  const sealed = !isLast || copy.fence || isSealed;
  const holds = isOwn && !badIndex && holdsAll(own, bytes, copy, isLast);
  return { ...planned, sealed, badIndex, holds, kept };
}

/** The records of some parts as one piece, if one run has them all. */
function fromOneRun(catalogue: Catalogue, parts: readonly Part[]): MendPiece[] | null {
  const run = parts.at(-1)?.holder?.run;
  const pieces: MendPiece[] = [];
  for (const { span } of parts) {
    const holder = span.version.holders.find((one) => one.run === run);
    if (!holder) return null;
    addPiece(pieces, catalogue, span, holder);
  }
  return pieces;
}

/** Whether a file whose first frames are those that it is to hold needs no change. */
function holdsAll(
  { verdict, validBytes, sizeBytes, sealed, unfinished }: NamedFile,
  bytes: number,
  { isSeal, goesOn, leavesUnfinished }: CopyRange,
  isLast: boolean,
): boolean {
  if (isLast && isSeal) return validBytes >= bytes;
  if (validBytes !== bytes) return false;
  // Blank room counts into the size that is recorded once the log is sealed, but where a node still writes.
  if (goesOn && (!isLast || sealed)) return sizeBytes === bytes;
  const isLeft = isLast && leavesUnfinished && unfinished === 'dropped';
  return !isDamage(verdict) || isLeft;
}

function addPiece(
  pieces: MendPiece[],
  { files }: Catalogue,
  { first, end, version: { bytes, made } }: KnownSpan,
  holder: Holder | null,
): void {
  if (made?.kind === 'filled') pieces.push(made);
  else if (made) pieces.push({ kind: 'bytes', bytes: made.frame, firstOffset: first, records: 1 });
  if (!holder) return;
  const { run, position } = holder;
  const path = fileAt(files, run.file).path;
  const records = Number(end - first);
  const last = pieces.at(-1);
  if (last?.kind === 'range' && last.path === path && last.position + last.bytes === position) {
    const joined = { bytes: last.bytes + bytes, records: last.records + records };
    pieces[pieces.length - 1] = { ...last, ...joined };
    return;
  }
  pieces.push({ kind: 'range', path, position, bytes, firstOffset: first, records });
}

function addTaken(
  taken: Taken[],
  { files, sources }: Catalogue,
  { source }: CopyRange,
  { span, holder }: Part,
): void {
  const number = holder && files[holder.run.file]?.source;
  if (number === null || number === undefined || number === source) return;
  const from = sources[number]?.name ?? '';
  const last = taken.at(-1);
  if (last?.from === from && last.last + 1n === span.first) taken.pop();
  const first = last?.from === from && last.last + 1n === span.first ? last.first : span.first;
  taken.push({ from, first, last: span.end - 1n, records: span.end - first });
}
