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
import { withoutRecords } from './mask-records.js';
import { metadataOrigins, originOf, type Origin } from './origin.js';
import { healthySegment, unhealthySegment, type ReportedSegment } from './reported-segment.js';

export interface ReportRequest extends DiagnoseRequest {
  /** Put bytes of keys and values into the report. */
  readonly withRecords: boolean;
}

export interface Report {
  readonly origin: Origin;
  readonly diagnosis: Diagnosis;
  /** Damaged copies that are not mapped: those past the limit, and those on other hosts. */
  readonly unmapped: number;
  /** Every segment that was compared, in the order of their ids. */
  readonly segments: () => Iterable<ReportedSegment>;
}

/** Damaged copies that are mapped, the worst first: each makes the page larger. */
export const MAPPED_COPIES = 2000;

/** Diagnoses a cluster, and gathers beside it what a report shows of every segment. Changes nothing. */
export async function report(
  disk: Disk,
  request: ReportRequest,
  runner: JobRunner,
  progress?: Progress,
): Promise<Report> {
  /** Of a healthy segment little is kept: there are many. */
  const comparisons: (ReportedSegment | ComparedSegment)[] = [];
  const pictures = new Map<string, readonly DamagedFile[]>();
  const mask = (file: DamagedFile): DamagedFile =>
    file.hex && !request.withRecords ? { ...file, hex: withoutRecords(file.hex) } : file;
  const onCompared = ({ segment, readings }: ExaminedSegment, healthy: boolean): void => {
    comparisons.push(healthy ? healthySegment(segment) : segment);
    for (const [node, { damaged }] of readings) {
      if (damaged) pictures.set(`${segment.segment}/${node}`, damaged.map(mask));
    }
  };
  const metadata = metadataOrigins(disk, request.metadata);
  let inventories: readonly InventoryHead[] = [];
  const onInventories = (heads: readonly InventoryHead[]): void => {
    inventories = heads;
  };
  const diagnosis = await diagnose(
    disk,
    { ...request, onCompared, onInventories, drawn: true },
    runner,
    progress,
  );
  const { damaged, unmapped } = chooseDamaged(diagnosis.segments, pictures);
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

/** By directory, the damaged files of the copies that are mapped. Those of an inventory are on another host. */
function chooseDamaged(
  segments: readonly SegmentDiagnosis[],
  pictures: ReadonlyMap<string, readonly DamagedFile[]>,
) {
  const damagedFiles = new Map<string, readonly DamagedFile[]>();
  let unmappedCopies = 0;
  for (const { segment, copies } of segments) {
    for (const { node, directory } of copies.filter(({ status }) => isDamage(status))) {
      const files = pictures.get(`${segment}/${node}`);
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
