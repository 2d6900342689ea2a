/* Plans the segments whose copies only lack bytes that an intact copy has. No record is fetched. */
import { relative } from 'node:path';
import { addTo } from '../../basics/lists.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { allowBatches } from '../../engine/copies/root-release.js';
import { digestOf } from '../../engine/quarantine/file-pieces.js';
import { shardOf } from '../../format/layout/names.js';
import type { CopyPlan, FileContents } from '../../policy/advice/plan/plan.js';
import {
  completedFiles,
  contentsOf,
  prefixSegmentOf,
  queryFor,
  type DigestedCopy,
  type PrefixSegment,
  type PrefixTarget,
} from '../../policy/advice/plan/prefix-copies.js';
import type { Requests } from '../../remote/messages.js';
import { protocolError } from '../../remote/transport/frames.js';
import type { Controller } from '../../remote/transport/host.js';
import { onEveryHost } from '../../remote/transport/hosts.js';
import type { Diagnosis } from '../diagnose/diagnosis.js';
import type { Examination } from '../diagnose/examine.js';
import type { BlockWriter } from './block-file.js';
import { NO_EFFECT } from './effects.js';
import type { Staging } from './staging.js';
import type { HostSurvey } from '../hosts/survey-hosts.js';
import { digestProcedure } from '../../remote/agent/handlers.js';

/** A segment whose incomplete copies are all proven to be prefixes of the source. */
export interface ProvenSegment extends Omit<PrefixSegment, 'targets'> {
  readonly sourceCopy: DigestedCopy;
  readonly targets: readonly ProvenTarget[];
}

interface ProvenTarget extends PrefixTarget {
  /** `undefined` if the copy is missing. */
  readonly copy: DigestedCopy | undefined;
  readonly after: readonly FileContents[];
}

interface ProofRequest {
  readonly survey: HostSurvey;
  readonly examination: Examination;
  readonly diagnosis: Diagnosis;
  /** Receives the new indexes and manifests. */
  readonly blocks: BlockWriter;
}

/**
 * Hashes the incomplete copies, and then the same lengths of their sources.
 *
 * @param eligible the segments that no donor, choice or doubt concerns.
 * @throws MultipleErrors if hosts fail.
 */
export async function provePrefixes(
  controller: Controller,
  request: ProofRequest,
  eligible: ReadonlySet<string>,
): Promise<ProvenSegment[]> {
  const { survey, examination, diagnosis } = request;
  const nodes = survey.hosts
    .toSorted((a, b) => Number(a.host.isRemote) - Number(b.host.isRemote))
    .map(({ host }) => host.target.node);
  const holdings = new Map(examination.unhealthy.map(({ segment, copies }) => [segment, copies]));
  const candidates = diagnosis.segments.flatMap((one) => {
    const copies = eligible.has(one.segment) ? holdings.get(one.segment) : undefined;
    return (copies && prefixSegmentOf(one, copies, nodes)) ?? [];
  });
  const own = await digestCopies(
    controller,
    request,
    candidates.flatMap(({ segment, targets }) =>
      targets.map(({ node }) => ({ node, segment, asSource: null })),
    ),
  );
  const sources = await digestCopies(
    controller,
    request,
    candidates.map((one) => {
      const copies = one.targets.flatMap(
        ({ node }) => own.get(node)?.copies.get(one.segment) ?? [],
      );
      return { node: one.source, segment: one.segment, asSource: queryFor(one, copies) };
    }),
  );
  return candidates.flatMap((candidate) => {
    const sourceCopy = sources.get(candidate.source)?.copies.get(candidate.segment);
    if (!sourceCopy) return [];
    const targets = candidate.targets.flatMap((target) => {
      const host = own.get(target.node);
      const copy = host?.copies.get(candidate.segment);
      const hasPlace = target.exists
        ? copy?.isLinked === false
        : host?.isSharded === false || shardOf(sourceCopy.path) !== null;
      const after = hasPlace && completedFiles(candidate, sourceCopy, copy?.files ?? []);
      return after ? { ...target, copy, after } : [];
    });
    return targets.length === candidate.targets.length ? { ...candidate, sourceCopy, targets } : [];
  });
}

type WantedCopy = Requests['digest']['copies'][number];

/** Returns the results by node. A copy that is missing or cannot be read is omitted. */
async function digestCopies(
  controller: Controller,
  { survey: { hosts }, blocks }: ProofRequest,
  queries: readonly (WantedCopy & { readonly node: string })[],
) {
  const byNode = new Map<string, WantedCopy[]>();
  for (const { node, ...copy } of queries) addTo(byNode, node, copy);
  const items = hosts.flatMap(({ host }) => {
    const copies = byNode.get(host.target.node);
    return copies ? { host, copies } : [];
  });
  if (items.length === 0) return new Map<string, never>();
  const transfer = {
    receive: (bytes: Uint8Array) => blocks.add(digestOf(bytes), () => bytes),
    restart: () => undefined,
  };
  const results = await onEveryHost(controller, { label: 'Comparing' }, items, async (item) => {
    const { isSharded, copies } = await item.host.call(
      digestProcedure,
      { copies: item.copies },
      transfer,
    );
    return [item.host.target.node, { isSharded, copies: new Map(copies) }] as const;
  });
  return new Map(results);
}

/** The segments for which a node's plan lists its copy. */
export function segmentsOn(node: string, proven: readonly ProvenSegment[]): string[] {
  return proven.flatMap(({ segment, source, targets }) =>
    source === node || targets.some((one) => one.node === node) ? segment : [],
  );
}

/**
 * Returns the plans of the copies by node, grouped by their source so that `apply` needs few connections.
 * The staging area knows the shards of each node, and receives its new format marker.
 */
export async function planPrefixCopies(
  { disk, nodes }: Staging,
  proven: readonly ProvenSegment[],
): Promise<Map<string, CopyPlan[]>> {
  const plans = new Map<string, CopyPlan[]>();
  if (proven.length === 0) return plans;
  const listings = new Map<string, RootListing>();
  for (const { node, root } of nodes)
    listings.set(node, await RootListing.of(disk, root, { ignoreFormat: true }));
  const bySource = proven.toSorted((a, b) => a.source.localeCompare(b.source));
  for (const { segment, source, sourceCopy, hasBatches, targets } of bySource) {
    const files = sourceCopy.files.map(contentsOf);
    const { path, stamp } = sourceCopy;
    addTo(plans, source, { path, ...NO_EFFECT, before: files, after: files, stamp });
    for (const { node, copy, after, missingRecords } of targets) {
      const listing = listings.get(node);
      const place = listing?.placeFor(segment, [...listings.values()]);
      if (!listing || !place) throw protocolError(`inconsistent listings of ${node}`);
      if (hasBatches) allowBatches(disk, listing.root);
      addTo(plans, node, {
        path: copy ? copy.path : relative(listing.root, place),
        action: copy ? 'repair' : 'create',
        copiedRecords: missingRecords,
        overrunRecords: 0n,
        before: copy ? copy.files.map(contentsOf) : null,
        after,
        stamp: copy?.stamp,
      });
    }
  }
  return plans;
}
