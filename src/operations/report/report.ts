/*
 * `malachi report` runs `diagnose` and collects per-segment details and corruption maps in the same
 * pass. Record contents are masked unless requested.
 */
import type { InventoryHead } from '../../documents/inventory-head.js';
import type { Disk } from '../../disk/disk.js';
import { isDamage } from '../../format/scan/tail.js';
import type { ComparedSegment } from '../../policy/segment/model/compare-verdict.js';
import type { SegmentDiagnosis } from '../../policy/segment/assess/diagnose-segment.js';
import type { ExaminedSegment } from '../compare/compare.js';
import { diagnose } from '../diagnose/diagnose.js';
import type { Diagnosis } from '../diagnose/diagnosis.js';
import type { DiagnoseRequest } from '../diagnose/survey.js';
import type { DamagedFile } from '../../engine/reading/damaged-file.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { metadataOrigins, originOf, type Origin } from './origin.js';
import {
  healthySegment,
  unhealthySegment,
  type DamageByNode,
  type ReportedSegment,
  uncheckedSegment,
} from './reported-segment.js';
import { BATCH_MAGIC } from '../../format/batch/batch-head.js';
import { MAGIC } from '../../format/frame/frame.js';

export interface ReportRequest extends DiagnoseRequest {
  /** Include key and value bytes in the report. */
  readonly withRecords: boolean;
}

export interface Report {
  readonly origin: Origin;
  readonly diagnosis: Diagnosis;
  /** Number of corrupt copies without a map, because they exceed the limit or are remote. */
  readonly unmapped: number;
  /** Every compared segment, in ID order. */
  readonly segments: () => Iterable<ReportedSegment>;
}

/** Maximum number of copies with a corruption map, most severe first. Bounds the page size. */
export const MAPPED_COPIES = 2000;

/** Diagnoses a cluster and collects the data for the HTML report. Read-only. */
export async function report(
  disk: Disk,
  request: ReportRequest,
  runner: JobRunner,
  progress?: Progress,
): Promise<Report> {
  /** Segments that need no details are summarized immediately to save memory. */
  const comparisons: (ReportedSegment | ComparedSegment)[] = [];
  const corruptionMaps = new Map<string, DamageByNode>();
  const mask = (file: DamagedFile): DamagedFile =>
    request.withRecords ? file : { ...file, hex: withoutRecords(file.hex) };
  const onCompared = ({ segment, readings }: ExaminedSegment, healthy: boolean): void => {
    const maps = [...readings].flatMap(([node, { damaged }]) =>
      damaged ? [[node, damaged.map(mask)] as const] : [],
    );
    if (maps.length > 0) corruptionMaps.set(segment.segment, new Map(maps));
    comparisons.push(healthy && maps.length === 0 ? healthySegment(segment) : segment);
  };
  const metadata = metadataOrigins(disk, request);
  let inventories: readonly InventoryHead[] = [];
  const onInventories = (heads: readonly InventoryHead[]): void => {
    inventories = heads;
  };
  const diagnosis = await diagnose(
    disk,
    { ...request, onCompared, onInventories, drawn: true, md5: true },
    runner,
    progress,
  );
  const { damaged, unmapped } = chooseDamaged(diagnosis.segments, corruptionMaps);
  const segments = () => reportSegments(comparisons, diagnosis, damaged);
  const origin = originOf(disk, request.nodes, inventories, metadata);
  return { origin, diagnosis, unmapped, segments };
}

function* reportSegments(
  comparisons: readonly (ReportedSegment | ComparedSegment)[],
  { segments: diagnoses, uncheckedSegments }: Diagnosis,
  damage: ReadonlyMap<string, DamageByNode>,
): Generator<ReportedSegment> {
  const bySegment = new Map(diagnoses.map((diagnosis) => [diagnosis.segment, diagnosis]));
  const unchecked = new Set(uncheckedSegments);
  for (const segment of comparisons) {
    const diagnosis = bySegment.get(segment.segment);
    if ('need' in segment) yield segment;
    else if (diagnosis) yield unhealthySegment(segment, diagnosis, damage.get(segment.segment));
    else if (unchecked.has(segment.segment)) yield uncheckedSegment(segment);
    else yield healthySegment(segment, damage.get(segment.segment));
  }
}

/**
 * Selects the copies to map, by segment. The harmless tails of healthy segments come last. Copies
 * from inventories have no map.
 */
function chooseDamaged(
  segments: readonly SegmentDiagnosis[],
  corruptionMaps: ReadonlyMap<string, DamageByNode>,
) {
  const damaged = new Map<string, DamageByNode>();
  let freeMaps = MAPPED_COPIES;
  for (const segment of new Set([
    ...segments.map((one) => one.segment),
    ...corruptionMaps.keys(),
  ])) {
    const chosen = [...(corruptionMaps.get(segment) ?? [])].slice(0, freeMaps);
    if (chosen.length > 0) damaged.set(segment, new Map(chosen));
    freeMaps -= chosen.length;
  }
  const unmapped = segments.flatMap(({ segment, copies }) =>
    copies.filter(({ node, status }) => isDamage(status) && !damaged.get(segment)?.has(node)),
  );
  return { damaged, unmapped: unmapped.length };
}

/** Displayed in place of a masked byte. */
const HIDDEN_BYTE = '··';

const MAGICS = [MAGIC.toString(16), BATCH_MAGIC.toString('hex')];

/**
 * Masks every byte that could belong to a key or value. Field boundaries are unknown in corrupt
 * data, so only zeros and the magic number at the expected frame start remain visible.
 */
function withoutRecords(view: DamagedFile['hex']): DamagedFile['hex'] {
  const damageDigit = (view.position - view.start) * 2;
  const magic = MAGICS.find((hex) => view.bytes.startsWith(hex, damageDigit));
  const bytes = view.bytes.match(/../g) ?? [];
  const maskedBytes = bytes.map((byte, at) => {
    const isMagic =
      magic !== undefined && at * 2 >= damageDigit && at * 2 < damageDigit + magic.length;
    return byte === '00' || isMagic ? byte : HIDDEN_BYTE;
  });
  return { ...view, bytes: maskedBytes.join('') };
}
