/*
 * `malachi report` runs `diagnose` and collects per-segment details and corruption maps in the same
 * pass. Record contents are masked unless requested.
 */
import { basename, join } from 'node:path';
import type { InventoryHead } from '../../control-plane/inventory-head.js';
import type { Disk } from '../../disk/disk.js';
import { isDamage } from '../../format/scan/tail.js';
import type { ComparedSegment } from '../../policy/model/compare-verdict.js';
import type { SegmentDiagnosis } from '../../policy/assess/diagnose-segment.js';
import type { ExaminedSegment } from '../compare/compare.js';
import { diagnose, type Diagnosis, type DiagnoseRequest } from '../diagnose/diagnose.js';
import type { DamagedFile } from '../../engine/reading/damaged-file.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { metadataOrigins, originOf, type Origin } from './origin.js';
import { healthySegment, unhealthySegment, type ReportedSegment } from './reported-segment.js';
import { BATCH_MAGIC } from '../../format/batch/batch-head.js';
import { MAGIC } from '../../format/frame/frame.js';
import type { DamageView } from '../../engine/reading/damage-view.js';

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
  /** Healthy segments are summarized immediately to save memory. */
  const comparisons: (ReportedSegment | ComparedSegment)[] = [];
  const corruptionMaps = new Map<string, readonly DamagedFile[]>();
  const mask = (file: DamagedFile): DamagedFile =>
    file.hex && !request.withRecords ? { ...file, hex: withoutRecords(file.hex) } : file;
  const onCompared = ({ segment, readings }: ExaminedSegment, healthy: boolean): void => {
    comparisons.push(healthy ? healthySegment(segment) : segment);
    for (const [node, { damaged }] of readings) {
      if (damaged) corruptionMaps.set(`${segment.segment}/${node}`, damaged.map(mask));
    }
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
  const segments = () => reportSegments(comparisons, diagnosis.segments, damaged);
  const origin = originOf(disk, request.nodes, inventories, metadata);
  return { origin, diagnosis, unmapped, segments };
}

function* reportSegments(
  comparisons: readonly (ReportedSegment | ComparedSegment)[],
  diagnoses: readonly SegmentDiagnosis[],
  damagedFiles: ReadonlyMap<string, readonly DamagedFile[]>,
): Generator<ReportedSegment> {
  const bySegment = new Map(diagnoses.map((diagnosis) => [diagnosis.segment, diagnosis]));
  for (const segment of comparisons) {
    const diagnosis = bySegment.get(segment.segment);
    if ('need' in segment) yield segment;
    else if (diagnosis) {
      yield unhealthySegment(
        segment,
        diagnosis,
        (directory) => damagedFiles.get(directory) ?? null,
      );
    } else yield healthySegment(segment);
  }
}

/** Selects the corrupt files to map, by copy directory. Copies from inventories have no map. */
function chooseDamaged(
  segments: readonly SegmentDiagnosis[],
  corruptionMaps: ReadonlyMap<string, readonly DamagedFile[]>,
) {
  const damagedFiles = new Map<string, readonly DamagedFile[]>();
  let unmappedCopies = 0;
  for (const { segment, copies } of segments) {
    for (const { node, directory } of copies.filter(({ status }) => isDamage(status))) {
      const files = corruptionMaps.get(`${segment}/${node}`);
      if (!files || directory === null || damagedFiles.size === MAPPED_COPIES) unmappedCopies++;
      else
        damagedFiles.set(
          directory,
          files.map((file) => ({ ...file, path: join(directory, basename(file.path)) })),
        );
    }
  }
  return { damaged: damagedFiles, unmapped: unmappedCopies };
}

/** Displayed in place of a masked byte. */
const HIDDEN_BYTE = '··';

const MAGICS = [MAGIC.toString(16), BATCH_MAGIC.toString('hex')];

/**
 * Masks every byte that could belong to a key or value. Field boundaries are unknown in corrupt
 * data, so only zeros and the magic number at the expected frame start remain visible.
 */
function withoutRecords(view: DamageView): DamageView {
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
