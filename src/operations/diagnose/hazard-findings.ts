/* Collects the facts from which `startHazards` decides. */
import { foldersToWarnAbout, type FoundFolder } from '../../policy/metadata/unlisted-folders.js';
import { UnlistedSegments } from '../../policy/metadata/unlisted.js';
import { nestedLog, rangeEndsOf, type KnownSegments } from '../../policy/nodes/start/moved-logs.js';
import { startHazards, type StartHazard } from '../../policy/nodes/start/start-hazards.js';
import type { Examination } from './examine.js';

const NO_SEGMENTS: KnownSegments = { rangeEnds: [], damaged: [], topics: new Set() };

export function hazardsIn(examination: Examination): StartHazard[] {
  const { start, cluster } = examination;

  // A diagnosis of selected segments clears no start, and says nothing about the rest of a volume.
  const volumes = start === null ? [] : examination.volumes;
  const folders = start === null ? [] : sweptFolders(examination, new Set());
  const inFolders = folders.flatMap(({ node, path, nestedLogs = [] }) =>
    nestedLogs.flatMap((file) => nestedLog(node, path, file)),
  );
  const nestedLogs = [...cluster.placement.nestedLogs, ...inFolders];
  const hasOtherFiles =
    nestedLogs.length > 0 || volumes.some((one) => one.unreadLogs ?? one.closedLostAndFound);
  const known = hasOtherFiles ? knownSegmentsIn(examination) : NO_SEGMENTS;
  return startHazards({ ...known, volumes, nestedLogs, folders });
}

function knownSegmentsIn({ snapshot, cluster, unhealthy, review }: Examination): KnownSegments {
  if (!snapshot) return NO_SEGMENTS;

  const { placement } = cluster;
  const fileless = placement.fileless.map(({ segment }) => [segment, null] as const);
  const damaged = unhealthy.flatMap(({ segment }) => {
    const entry = snapshot.byName.get(segment);
    return entry ? { ...entry, startTime: () => review.files.startTimeOf?.(segment) ?? null } : [];
  });
  const ranges = [...snapshot.segments, ...(snapshot.emptyRanges ?? [])];
  return {
    rangeEnds: rangeEndsOf(snapshot, new Map([...fileless, ...placement.onDisk])),
    damaged,
    topics: new Set(ranges.map(({ topic }) => topic)),
  };
}

/** @param reported the segments that the diagnosis reports in another way. */
export function hazardFields(
  examination: Examination,
  hazards: readonly StartHazard[],
  reported: ReadonlySet<string>,
) {
  const folders = sweptFolders(examination, reported).map(({ node, path }) => ({ node, path }));
  return {
    ...(folders.length > 0 && { unlistedFolders: folders }),
    ...(hazards.length > 0 && { hazards }),
  };
}

/** The directories without log files that the orphan sweep deletes. */
function sweptFolders(
  { snapshot, cluster, review, opened }: Examination,
  reported: ReadonlySet<string>,
): FoundFolder[] {
  const found = cluster.comparison.unlistedFolders.filter(({ segment }) => !opened.has(segment));
  if (!snapshot || found.length === 0) return [];

  const listing = new UnlistedSegments(snapshot, review.files);
  return foldersToWarnAbout(found, (name) => listing.classify(name), reported);
}
