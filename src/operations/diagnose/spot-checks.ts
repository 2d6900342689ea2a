/* Runs the checks of policy/nodes/rejoin/spot-checks.ts on local or remote copies. */
import { digestBytes } from '../../engine/reading/digest-bytes.js';
import type { LiveContext } from '../../policy/nodes/rejoin/judge-segment.js';
import { liveSegmentOf } from '../../policy/nodes/rejoin/live-segment.js';
import {
  prefixChecks,
  primaryChecks,
  type SpotCheck,
} from '../../policy/nodes/rejoin/spot-checks.js';
import { directoriesOf } from '../compare/copy-location.js';
import type { RereadContext } from './reread.js';
import { readingsOf } from './survey-updates.js';
import type { CopyBytes, Survey } from './survey.js';

interface SpotCheckResult {
  /** The survey without the answered questions. */
  readonly cluster: Survey;
  /** The segments whose primary has proved to be current. */
  readonly withCurrentPrimary: readonly string[];
  /** The segments in which a shorter copy differs from another, or could not be read. */
  readonly mismatched: ReadonlySet<string>;
}

export async function spotCheck(
  context: RereadContext,
  cluster: Survey,
  { snapshot, running }: Pick<LiveContext, 'snapshot' | 'running'>,
): Promise<SpotCheckResult> {
  const segments = readingsOf(cluster).flatMap((reading) => {
    const live = liveSegmentOf(reading, snapshot, running);
    return live
      ? { ...reading, prefix: prefixChecks(reading, live), primary: primaryChecks(reading, live) }
      : [];
  });
  const checks = segments.flatMap(({ prefix, primary }) => [...prefix, ...primary]);
  const passed = await passedChecks(context, cluster, checks);
  const proves = (some: readonly SpotCheck[]): boolean =>
    some.length > 0 && some.every((check) => passed.has(check));
  const repairPreviews = new Map(cluster.repairPreviews);
  for (const { facts, preview, prefix } of segments)
    if (proves(prefix)) repairPreviews.set(facts.segment, { ...preview, notKnown: [] });
  return {
    cluster: { ...cluster, repairPreviews },
    mismatched: new Set(
      segments.flatMap(({ facts, prefix }) =>
        prefix.length > 0 && !proves(prefix) ? facts.segment : [],
      ),
    ),
    withCurrentPrimary: segments.flatMap(({ facts, primary }) =>
      proves(primary) ? facts.segment : [],
    ),
  };
}

async function passedChecks(
  { disk, request }: RereadContext,
  { unhealthy }: Survey,
  checks: readonly SpotCheck[],
): Promise<Set<SpotCheck>> {
  const locations = new Map(unhealthy.map((facts) => [facts.segment, facts.locations]));
  const digestLocally = (part: CopyBytes): string | null => {
    const [directory] = directoriesOf(
      locations.get(part.segment)?.filter(({ node }) => node === part.node) ?? [],
    );
    return directory === undefined ? null : digestBytes(disk, directory, part);
  };
  const pairs = checks.flatMap(({ nodes, ...range }) => nodes.map((node) => ({ node, ...range })));
  const digests = (await request.digestOnHosts?.(pairs)) ?? pairs.map(digestLocally);
  return new Set(
    checks.filter((_, at) => {
      const [ownDigest = null, peerDigest] = digests.slice(2 * at, 2 * at + 2);
      return ownDigest !== null && ownDigest === peerDigest;
    }),
  );
}
