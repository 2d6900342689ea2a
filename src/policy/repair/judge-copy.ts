import { basename } from 'node:path';
import { FORMATS } from '../../format/frame-format.js';
import { SETTLED_MARKER } from '../../format/layout/names.js';
import { isDamage } from '../../format/scan/tail.js';
import type { Seal } from '../seal-decision.js';
import type { Catalogue, CatalogueFile } from './catalogue.js';
import type { ChosenSpan, KnownSpan } from './choice.js';
import { firstBase, reachOf } from './copy-range.js';
import type { CopyRange, Layout, Taken } from './layout.js';
import { layOut } from './layout.js';
import type { CopyMend, SeenFile } from './mend-plan.js';
import type { Holder } from './span.js';

/** The markers in a copy's directory. */
export interface CopyMarkers {
  /** `SEALED` is there. */
  readonly fenced: boolean;
  /** `SETTLED` is there. */
  readonly settled: boolean;
  /** A node settled it, and believes that: what it holds past its recorded end stays. */
  readonly settledByNode: boolean;
}

export const NO_MARKERS: CopyMarkers = { fenced: false, settled: false, settledByNode: false };

/** A copy that is held against what it should hold. */
export interface CopyToRepair extends CopyMarkers {
  readonly node: string;
  readonly segment: string;
  readonly logRoot: string;
  readonly directory: string;
  readonly exists: boolean;
  /** Its number among the catalogue's sources; `null` if it is missing. */
  readonly source: number | null;
}

/**
 * A copy that is written anew, by the least certain of its records: `mended` where all of them were whole somewhere,
 * `healed` where a flipped bit was flipped back, `spliced` where one was put together from damaged versions,
 * `filled` where it gets an empty record in the place of a lost one.
 */
export type MendedOutcome = 'mended' | 'healed' | 'spliced' | 'filled';

/** Outcomes that the bytes alone decide. */
export type JudgedOutcome =
  'whole' | MendedOutcome | 'short' | 'incomplete' | 'conflict' | 'unsettled' | 'skipped';

export interface CopyJudgement {
  readonly outcome: JudgedOutcome;
  /** Records that it holds, or will hold once it is mended, and the bytes of their frames. */
  readonly records: bigint;
  readonly bytes: bigint;
  readonly taken: readonly Taken[];
  /** Why it is not whole and not to be mended, or what a mend gives up; for a person. */
  readonly reason: string | null;
  /** A node that has whole what stood in the damage that mending cuts off: `--prefer` takes it from there. */
  readonly prefer?: string;
  readonly mend: CopyMend | null;
}

/** The offsets that a copy should hold; `null` if there is nothing to tell it by. */
export function rangeOf(
  catalogue: Catalogue,
  { source, fenced }: CopyToRepair,
  seal: Seal | null,
): CopyRange | null {
  const plain = { source, goesOn: false, isShort: false, leavesUnfinished: false };
  if (seal) {
    const { startOffset: start, endOffset: end } = seal;
    return { ...plain, start, end, isSeal: true, fence: true };
  }
  // A new copy of a log that goes on takes all that the nodes' copies have.
  const nodes = catalogue.sources.flatMap(({ node }, number) => (node === null ? [] : number));
  const sources = source === null ? nodes : [source];
  const start = firstBase(catalogue, sources);
  if (start === null) return null;
  return { ...plain, start, end: reachOf(catalogue, sources), isSeal: false, fence: fenced };
}

/**
 * Judges one copy.
 *
 * @param range what it should hold.
 * @param chosen what is known of every offset of its range, cut at the range's ends and at the base offsets of all
 *   copies' files.
 */
export function judgeCopy(
  catalogue: Catalogue,
  copy: CopyToRepair,
  range: CopyRange | null,
  seal: Seal | null,
  chosen: readonly ChosenSpan[],
): CopyJudgement {
  if (!range) return skipped('it has no log file, and no metadata says what it should hold');
  const { start, end } = range;
  if (start === end && !copy.exists) {
    if (range.isShort) return { ...NOTHING_HELD, outcome: 'short' };
    return skipped(range.goesOn ? 'no copy of it has a record' : 'the segment holds no record');
  }
  const isNew = copy.exists && !catalogue.files.some(({ source }) => source === copy.source);
  if (start === end && isNew && range.goesOn) return { ...NOTHING_HELD, outcome: 'whole' };
  const spans = chosen.filter((span) => span.first >= start && span.end <= end);
  const known = spans.filter((span): span is KnownSpan => span.kind === 'known');
  if (known.length < spans.length) {
    const isConflict = spans.some(({ kind }) => kind === 'conflict');
    return { ...heldOf(catalogue, copy, spans), outcome: isConflict ? 'conflict' : 'incomplete' };
  }
  const bytes = known.reduce((sum, { version }) => sum + BigInt(version.bytes), 0n);
  if (seal && bytes !== seal.byteSize) {
    const reason = `its records are known and take ${bytes} bytes, but the metadata records ${seal.byteSize}: take it anew`;
    return { ...heldOf(catalogue, copy, spans), outcome: 'conflict', reason };
  }
  const layout = layOut(catalogue, range, known);
  const held = { records: end - start, bytes, taken: [], reason: null, mend: null };
  if (!isWhole(catalogue, copy, range, layout)) {
    const mend = mendOf(catalogue, copy, range, seal, layout);
    return { ...held, outcome: mendedOutcome(known, catalogue, copy), taken: layout.taken, mend };
  }
  if (range.isShort) return { ...held, outcome: 'short' };
  if (copy.settledByNode || !hasRecordsPast(catalogue, range)) return { ...held, outcome: 'whole' };
  const reason = 'it has records past its recorded end: malachi settle is for that';
  return { ...held, outcome: 'unsettled', reason };
}

function mendedOutcome(
  spans: readonly KnownSpan[],
  { files }: Catalogue,
  { source }: CopyToRepair,
): MendedOutcome {
  const isOwn = ({ run }: Holder): boolean => files[run.file]?.source === source;
  if (spans.some(({ version }) => version.isFilled === true && !version.holders.some(isOwn)))
    return 'filled';
  const kinds = new Set(spans.map(({ version }) => version.made?.kind));
  return kinds.has('spliced') ? 'spliced' : kinds.has('healed') ? 'healed' : 'mended';
}

const NOTHING_HELD = { records: 0n, bytes: 0n, taken: [], reason: null, mend: null };

function skipped(reason: string): CopyJudgement {
  return { ...NOTHING_HELD, outcome: 'skipped', reason };
}

/** What a copy that stays as it is holds of its range, in any version. */
function heldOf(
  { files }: Catalogue,
  { source }: CopyToRepair,
  spans: readonly ChosenSpan[],
): Omit<CopyJudgement, 'outcome'> {
  let records = 0n;
  let bytes = 0n;
  for (const span of spans) {
    const versions =
      span.kind === 'known' ? [span.version] : span.kind === 'conflict' ? span.versions : [];
    const own = versions.find(({ holders }) =>
      holders.some(({ run }) => source !== null && files[run.file]?.source === source),
    );
    if (!own) continue;
    records += span.end - span.first;
    bytes += BigInt(own.bytes);
  }
  return { records, bytes, taken: [], reason: null, mend: null };
}

/** Whether the copy's own files hold its records as they stand, one behind the other. */
function isWhole(
  { files }: Catalogue,
  { exists, settled }: CopyToRepair,
  { source, start, goesOn, isSeal }: CopyRange,
  layout: Layout,
): boolean {
  // The marker would vouch for what is written later.
  if (goesOn && settled) return false;
  // A node takes a file of batches with any damage for empty, also where that stands behind the recorded end.
  const isUncounted = ({ format, verdict }: CatalogueFile): boolean =>
    format !== null && !FORMATS[format].countsBySize && isDamage(verdict);
  if (isSeal && files.some((file) => file.source === source && isUncounted(file))) return false;
  const isEarlier = files.some(
    (file) => file.source === source && file.baseOffset !== null && file.baseOffset < start,
  );
  return exists && !isEarlier && layout.files.every(({ holds }) => holds);
}

function hasRecordsPast({ files }: Catalogue, { source, end, isSeal }: CopyRange): boolean {
  if (!isSeal) return false;
  return files.some((file) => {
    return file.source === source && (file.baseOffset ?? end) + BigInt(file.records) > end;
  });
}

function mendOf(
  { files }: Catalogue,
  { node, segment, logRoot, directory, exists, settled, source }: CopyToRepair,
  { start, end, fence, goesOn }: CopyRange,
  seal: Seal | null,
  layout: Layout,
): CopyMend {
  const own = files.filter((file) => file.source === source);
  const names = new Set(layout.files.map(({ name }) => name));
  const paths = new Set(
    layout.files.flatMap(({ pieces }) =>
      pieces.flatMap((piece) => (piece.kind === 'range' ? piece.path : [])),
    ),
  );
  return {
    node,
    segment,
    logRoot,
    directory,
    exists,
    startOffset: start,
    endOffset: end,
    byteSize: seal && seal.byteSize,
    fence,
    files: layout.files,
    removes: [
      ...own.map(({ path }) => basename(path)).filter((name) => !names.has(name)),
      ...(goesOn && settled ? [SETTLED_MARKER] : []),
    ],
    seen: files.filter((file) => file.source === source || paths.has(file.path)).map(seenOf),
  };
}

function seenOf({ path, storedBytes, mtimeNs, identity }: SeenFile): SeenFile {
  return { path, storedBytes, mtimeNs, identity };
}
