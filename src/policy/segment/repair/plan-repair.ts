import { basename } from 'node:path';
import { FENCE_MARKER, SETTLED_MARKER } from '../../../format/layout/names.js';
import type { CopyOutcome } from '../assess/assess-copy.js';
import type { CopyAssessment } from '../assess/assess.js';
import type { CopyRange } from '../assess/copy-range.js';
import type { CopyReason } from '../assess/copy-reason.js';
import { keepsFence } from '../assess/fenced-followers.js';
import type { CopyToAssess } from '../model/assessment-request.js';
import { versionsOf } from '../model/choice.js';
import { sourceOf } from '../model/outline.js';
import type { CopyRebuild, SeenFile } from '../model/rebuild.js';
import type { Catalogue } from '../frame-runs/catalogue.js';
import type { FileBytes } from '../frame-runs/run-cursor.js';
import type { Version } from '../frame-runs/span.js';
import type { Seal } from '../../../control-plane/seal.js';
import { endOfLaggingCopy } from './lagging-copies.js';
import { layOutCopy, type CopyLayout, type Taken } from './layout.js';

/** A local copy that the repair can write to. */
export interface CopyToRepair extends CopyToAssess {
  readonly node: string;
  readonly segment: string;
  readonly logRoot: string;
  readonly directory: string;
}

/**
 * The outcome for a rewritten copy, determined by its least certain record:
 *
 * - `mended`: every record was intact in some source
 * - `healed`: a flipped bit was corrected
 * - `spliced`: a record was assembled from corrupt versions
 * - `filled`: a placeholder replaces a lost record
 */
type RepairedOutcome = 'mended' | 'healed' | 'spliced' | 'filled';

/** What a repair does with one copy. */
export interface CopyRepair extends CopyReason {
  readonly outcome: CopyOutcome<Version>['outcome'] | RepairedOutcome;
  /** The copy's record count and frame bytes, after the repair if there is one. */
  readonly records: bigint;
  readonly bytes: bigint;
  readonly taken: readonly Taken[];
  readonly rebuild: CopyRebuild | null;
}

/** Turns a copy's assessment into a plan of the files to write and remove. Writes nothing. */
export function planRepair(
  catalogue: Catalogue,
  assessment: CopyAssessment<Version, CopyToRepair>,
  seal: Seal | null,
  bytesOf: FileBytes,
): CopyRepair {
  const { copy, outcome, reason, reasonCode, prefer } = assessment;
  const explanation = { reason, ...(reasonCode && { reasonCode }) };
  const isOwn = ({ holders }: Version): boolean =>
    holders.some(({ run }) => sourceOf(catalogue, run) === copy.source);
  let records = 0n;
  let bytes = 0n;
  for (const span of assessment.spans) {
    // For an unchanged copy, count its own records, whichever version they are.
    const version = versionsOf(span).find((one) => outcome === 'mended' || isOwn(one));
    if (!version) continue;
    records += span.end - span.first;
    bytes += BigInt(version.bytes);
  }
  if (outcome !== 'mended')
    return { records, bytes, taken: [], ...explanation, rebuild: null, outcome };
  const { range, spans } = assessment;
  const layout = layOutCopy(catalogue, range, spans, bytesOf);
  const kinds = new Set(
    spans.map(({ version }) =>
      version.isFilled && !isOwn(version) ? 'filled' : version.made?.kind,
    ),
  );
  return {
    records,
    bytes,
    taken: layout.taken,
    ...explanation,
    rebuild: rebuildOf(catalogue, copy, range, seal, layout),
    outcome: (['filled', 'spliced', 'healed'] as const).find((kind) => kinds.has(kind)) ?? 'mended',
    ...(prefer !== undefined && { prefer }),
  };
}

function rebuildOf(
  { files, sources }: Catalogue,
  { node, segment, logRoot, directory, exists, fenced, settled, source }: CopyToRepair,
  { start, end, fence, isActive }: CopyRange,
  seal: Seal | null,
  layout: CopyLayout,
): CopyRebuild {
  const ownFiles = files.filter((file) => file.source === source);
  const names = new Set(layout.files.map(({ name }) => name));
  const paths = new Set(
    layout.files.flatMap(({ pieces }) =>
      pieces.flatMap((piece) => (piece.kind === 'range' ? piece.path : [])),
    ),
  );
  const losesFence =
    isActive && fenced && !fence && !keepsFence({ sources }, { fenced, source }, start);
  const mayCatchUp = isActive && !fence && !fenced && !settled;
  const lagsFrom = mayCatchUp
    ? endOfLaggingCopy({ files: ownFiles, start, end, taken: layout.taken })
    : null;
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
    ...(lagsFrom !== null && { lagsFrom }),
    files: layout.files,
    removes: [
      ...ownFiles.map(({ path }) => basename(path)).filter((name) => !names.has(name)),
      ...(isActive && settled ? [SETTLED_MARKER] : []),
      ...(losesFence ? [FENCE_MARKER] : []),
    ],
    seen: files.filter((file) => file.source === source || paths.has(file.path)).map(seenOf),
  };
}

function seenOf({ path, storedBytes, mtimeNs, identity }: SeenFile): SeenFile {
  return { path, storedBytes, mtimeNs, identity };
}
