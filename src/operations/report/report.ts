import { dirname } from 'node:path';
import type { InventoryHead } from '../../control-plane/inventory-head.js';
import type { Disk } from '../../disk/disk.js';
import { isDamage } from '../../format/scan/tail.js';
import type { SegmentDiagnosis } from '../../policy/diagnosis/diagnose-segment.js';
import type { ComparedSegment } from '../compare/compare.js';
import type { Diagnosis, DiagnoseRequest } from '../diagnose/diagnose.js';
import { diagnose } from '../diagnose/diagnose.js';
import { inspectStream } from '../inspect/inspect.js';
import type { JobRunner } from '../work/jobs.js';
import type { Progress } from '../work/progress.js';
import { readAnswer } from '../work/stream.js';
import { withoutRecords } from './mask-records.js';
import type { Origin } from './origin.js';
import { metadataOrigins, originOf } from './origin.js';
import type { DamagedFile, ReportedSegment } from './reported-segment.js';
import { healthySegment, unhealthySegment } from './reported-segment.js';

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

/** Damaged copies that are mapped, the worst first: the map of each takes another reading of it. */
export const MAPPED_COPIES = 2000;

/** Diagnoses a cluster, and gathers beside it what a report shows of every segment. Changes nothing. */
export async function report(
  disk: Disk,
  request: ReportRequest,
  runner: JobRunner,
  progress?: Progress,
): Promise<Report> {
  /** Of a healthy segment little is kept: there are many. */
  const compared: (ReportedSegment | ComparedSegment)[] = [];
  const onCompared = (segment: ComparedSegment, healthy: boolean): void => {
    compared.push(healthy ? healthySegment(segment) : segment);
  };
  const metadata = metadataOrigins(disk, request.metadata);
  let inventories: readonly InventoryHead[] = [];
  const onInventories = (heads: readonly InventoryHead[]): void => {
    inventories = heads;
  };
  const diagnosis = await diagnose(
    disk,
    { ...request, onCompared, onInventories },
    runner,
    progress,
  );
  const { chosen, unmapped } = chooseDamaged(diagnosis.segments, request);
  const damaged = await mapDamage(disk, chosen, request, runner);
  const segments = () => reportSegments(compared, diagnosis.segments, damaged);
  const origin = originOf(disk, request.nodes, inventories, metadata);
  return { origin, diagnosis, unmapped, segments };
}

function* reportSegments(
  compared: readonly (ReportedSegment | ComparedSegment)[],
  diagnoses: readonly SegmentDiagnosis[],
  damaged: ReadonlyMap<string, readonly DamagedFile[]>,
): Generator<ReportedSegment> {
  const bySegment = new Map(diagnoses.map((diagnosis) => [diagnosis.segment, diagnosis]));
  for (const segment of compared) {
    const diagnosis = bySegment.get(segment.segment);
    if ('need' in segment) yield segment;
    else if (diagnosis) {
      yield unhealthySegment(segment, diagnosis, (directory) => damaged.get(directory) ?? null);
    } else yield healthySegment(segment);
  }
}

/** Directories of the damaged copies that are mapped. Those of an inventory are on another host. */
function chooseDamaged(
  segments: readonly SegmentDiagnosis[],
  { nodes }: ReportRequest,
): { readonly chosen: readonly string[]; readonly unmapped: number } {
  const here = new Set(nodes.map(({ node }) => node));
  const damaged = segments.flatMap(({ copies }) => copies.filter(({ status }) => isDamage(status)));
  const chosen = damaged
    .flatMap(({ node, directory }) => (here.has(node) && directory !== null ? directory : []))
    .slice(0, MAPPED_COPIES);
  return { chosen, unmapped: damaged.length - chosen.length };
}

/** Looks at damaged copies once more. @returns their damaged files, by directory; none for a copy without any. */
async function mapDamage(
  disk: Disk,
  chosen: readonly string[],
  { ignoreFormat, withRecords }: ReportRequest,
  runner: JobRunner,
): Promise<Map<string, DamagedFile[]>> {
  const found = new Map<string, DamagedFile[]>(chosen.map((directory) => [directory, []]));
  const options = { map: true, hex: true, ignoreFormat };
  await readAnswer(inspectStream(disk, chosen, options, runner), (file) => {
    if (file.integrity === null) return;
    const { path, baseOffset, classification, integrity, beyond, map, hex } = file;
    const shown = hex && !withRecords ? withoutRecords(hex) : hex;
    const view = { ...(map && { map }), ...(shown && { hex: shown }) };
    const directory = dirname(path);
    const files = found.get(directory) ?? [];
    const facts = { path, baseOffset, classification, integrity, beyond };
    found.set(directory, [...files, { ...facts, ...view }]);
  });
  return found;
}
