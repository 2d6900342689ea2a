import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { formatOf } from '../../format/frame-format.js';
import { readChain, recordsOf } from '../../format/frame/frame-chain.js';
import { FRAME_HEADER_BYTES } from '../../format/frame/frame.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import { prefixSource } from '../../format/scan/byte-source.js';
import { loadBytes } from '../../format/scan/loaded-bytes.js';
import { runToEnd } from '../../format/scan/walk.js';
import { listCopyFiles, type LogFile } from '../copies/copy-files.js';
import { RootListing } from '../copies/root-listing.js';
import { probeFile } from '../reading/probe.js';
import { orProblem, type Problem } from '../runtime/problem.js';
import type { NodeRoot } from './nodes.js';
import { RefusedError } from '../../errors.js';
import type { Refusal } from '../../policy/metadata/authorize.js';
import type { ClusterFiles, CopyProbe } from '../../policy/metadata/cluster-files.js';
import { readLogFile } from '../../format/scan/read-log-file.js';
import { hiddenFindingsText } from '../../policy/metadata/hidden-findings.js';

/** Runs a check on the nodes' files. The check must be pure, because it may be repeated. */
export type WithFiles = <T>(check: (files: ClusterFiles) => T) => Promise<T>;

/** @param cache the listings that the command has already made, by node. */
export function withLocalFiles(
  disk: Disk,
  nodes: readonly NodeRoot[],
  cache: ReadonlyMap<string, RootListing>,
): WithFiles {
  return async (check) => {
    const listings = new Map(cache);
    for (const { node, root } of nodes)
      if (!cache.get(node)?.complete)
        listings.set(node, await RootListing.of(disk, root, { ignoreFormat: true }));
    return check(clusterFiles(disk, listings));
  };
}

/** Provides the input of the metadata check from the listing of each node. */
export function clusterFiles(disk: Disk, listings: ReadonlyMap<string, RootListing>): ClusterFiles {
  const nodes = [...listings];
  const populated = nodes.filter(([, listing]) => {
    const [first] = listing.segments();
    return listing.complete && first !== undefined;
  });
  return {
    segments: nodes.flatMap(([, listing]) => [...listing.segments()]),
    copiesOf: (segment) =>
      nodes.flatMap(([node, listing]) =>
        listing.has(segment) ? probeCopy(disk, node, listing.directoryOf(segment)) : [],
      ),
    emptyNodes: nodes
      .filter((one) => one[1].complete && !populated.includes(one))
      .map(([node]) => node),
    missingOn: (segment) =>
      populated.flatMap(([node, listing]) => (listing.has(segment) ? [] : node)),
  };
}

/**
 * Read errors yield "unknown"; commands report them when they read the full copy.
 *
 * @param directory `null` for a copy on another host.
 */
export function probeCopy(disk: Disk, node: string, directory: string | null): CopyProbe {
  const probe = (read: (files: readonly LogFile[], isFenced: boolean) => bigint | null) => () =>
    directory === null
      ? null
      : orProblem(directory, [], () => {
          const { logFiles, fenced } = listCopyFiles(disk, directory);
          return read(logFiles, fenced);
        });
  const sizeOf = (files: readonly LogFile[]) =>
    BigInt(sumOf(files, (file) => probeFile(disk, file)));
  return {
    node,
    baseOffset: probe(([first]) => first?.baseOffset ?? null),
    endOffset: probe((files) => endOffset(disk, files.at(-1))),
    fencedBytes: probe((files, isFenced) => (isFenced ? sizeOf(files) : null)),
    firstTimestamp: probe(([first]) => (first ? firstTimestamp(disk, first) : null)),
    logicalBytes: probe(sizeOf),
  };
}

function endOffset(disk: Disk, lastFile: LogFile | undefined): bigint | null {
  if (!lastFile) return null;
  const { path, baseOffset } = lastFile;
  const { state } = withFile(disk, path, (file) =>
    runToEnd(withKernel((kernel) => readLogFile(file, kernel, { baseOffset, parse: false }))),
  );
  return baseOffset + BigInt(state.records);
}

function firstTimestamp(disk: Disk, { path, baseOffset }: LogFile): bigint | null {
  return withFile(disk, path, (file) => {
    const source = formatOf(file).view(file, baseOffset);
    if (source.size < FRAME_HEADER_BYTES) return null;
    const end = FRAME_HEADER_BYTES + loadBytes(source, 0, FRAME_HEADER_BYTES).u32(2);
    if (end > source.size) return null;
    return runToEnd(
      withKernel(function* (kernel) {
        for (const run of readChain(prefixSource(source, end), kernel, 0)) {
          if (typeof run === 'number') yield run;
          else for (const record of recordsOf(run)) return record.timestamp;
        }
        return null;
      }),
    );
  });
}

export function refusalOf({ reason, message }: Refusal): RefusedError {
  return new RefusedError(reason === 'outdated' ? 'EOUTDATED' : 'EMETADATA', message);
}

/** Reports work that is left undone because the metadata is stale or missing. */
export function metadataProblem(path: string, message: string): Problem {
  return { path, code: 'EMETADATA', message, exitCode: 1 };
}

export function hiddenFindingProblems(segments: readonly string[]): Problem[] {
  const [first] = segments;
  return first === undefined ? [] : [metadataProblem(first, hiddenFindingsText(segments))];
}
