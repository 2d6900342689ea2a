/* Finds the copies and log files that lie outside the live log directories. */
import { isSegmentName, mayHoldCopies, parseLogName } from '../../format/layout/names.js';
import {
  BEFORE_RESTORE,
  hasLogFiles,
  hasSegments,
  logIn,
  segmentNames,
  subdirectories,
  type Listing,
} from './classify-directory.js';

export const OWN_OUTPUT = /malachi-(quarantine|kept|pieces|report|staging|new|old)/;

/** A target such as /tmp or /mnt can contain large unrelated trees. `inspect` has a longer search of its own. */
const MAX_SEARCHED_DIRECTORIES = 200;

function hasData(directory: Listing): boolean {
  return hasSegments(directory) || hasLogFiles(directory) || hasSegments(logIn(directory));
}

/** The copies, log directories and volumes below a directory, within the search limit. */
export function dataIn(directory: Listing, except: readonly Listing[] = []): Listing[] {
  return [...subdirectories(directory), directory.child(BEFORE_RESTORE)]
    .filter((child) => !except.includes(child) && !OWN_OUTPUT.test(child.name))
    .flatMap((child) => (hasData(child) ? child : dataBelow(child)));
}

/** Searches breadth first. A link may lead to data, but is not followed further. */
function dataBelow(folder: Listing): Listing[] {
  const found: Listing[] = [];
  const queue = [folder];
  for (const directory of queue) {
    const links = linksIn(directory);
    for (const child of subdirectories(directory)) {
      if (OWN_OUTPUT.test(child.name)) continue;
      if (hasData(child)) found.push(child);
      else if (!links.includes(child)) queue.push(child);
    }
    if (queue.length > MAX_SEARCHED_DIRECTORIES) break;
  }
  return found;
}

export function linksIn(directory: Listing): Listing[] {
  return directory.entries
    .filter(({ kind, utf8 }) => utf8 && kind === 'link')
    .map(({ name }) => directory.child(name));
}

/** The segment and shard directories in a directory. */
export function segmentsIn(directory: Listing): Listing[] {
  return segmentNames(directory).map((name) => directory.child(name));
}

/**
 * The directories whose data is read through a link. With `log -> log-ssd`, `log-ssd` is the live data,
 * and an operator who is told that it was not read may delete it.
 */
export function linkDestinations(
  candidates: readonly Listing[],
  roots: readonly Listing[],
): Listing[] {
  if (candidates.length === 0) return [];
  const linkedSegments = roots.flatMap(linksIn).filter(({ name }) => mayHoldCopies(name));
  const live = new Set([...roots, ...linkedSegments].map((directory) => directory.realPath()));
  const isLive = (directory: Listing) => live.has(directory.realPath());
  const hasLiveSegment = (directory: Listing) =>
    linkedSegments.length > 0 && segmentsIn(directory).some(isLive);
  const isRead = (directory: Listing) => isLive(directory) || hasLiveSegment(directory);
  return candidates.filter((candidate) =>
    isSegmentName(candidate.name)
      ? isLive(candidate)
      : isRead(candidate) || isRead(logIn(candidate)),
  );
}

/** Any directory with a log file, at any depth. Follows no link, and passes over this program's backups. */
export function findLogFiles(directory: Listing): Listing | null {
  if (directory.entries.some(({ name }) => parseLogName(name) !== null)) return directory;
  for (const { name, kind } of directory.entries) {
    const match =
      kind === 'directory' && !OWN_OUTPUT.test(name) && findLogFiles(directory.child(name));
    if (match) return match;
  }
  return null;
}
