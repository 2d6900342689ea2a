/* Compares the copies that a node has with the metadata, and records the absent ones in the state. */
import { basename, dirname, join, relative } from 'node:path';
import type { SealedSegment } from '../../control-plane/listed-segment.js';
import { firstRecordOffset, sealOf } from '../../control-plane/seal.js';
import { parseSegmentName } from '../../format/layout/names.js';
import { judgeAbsence, requiredCopies } from '../../policy/scrub/absences.js';
import { countFindings, NO_COUNTERS } from '../../policy/scrub/counters.js';
import { copyKey, fileKey } from '../../policy/scrub/file-key.js';
import type { ScrubState } from '../../policy/scrub/state-format.js';
import type { NodeTally } from './node-tally.js';
import { isExpected, orNull } from '../../errors.js';
import { readClusterState } from '../../engine/cluster/cluster-state.js';
import type { Disk } from '../../disk/disk.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';

/** The copies with a log file that one listing of a node has found. */
export class PresentCopies {
  readonly #root: string;
  readonly #segments = new Set<string>();
  /** The directory that has the copies of each topic: the log directory or a shard. */
  readonly #parents = new Map<string, string>();

  constructor(root: string) {
    this.#root = root;
  }

  add(path: string): void {
    const segment = basename(path);
    this.#segments.add(segment);
    const topic = parseSegmentName(segment)?.topic;
    if (topic !== undefined) this.#parents.set(topic, dirname(path));
  }

  has(segment: string): boolean {
    return this.#segments.has(segment);
  }

  /** Where a copy belongs, relative to the log directory. */
  pathOf({ topic, name }: SealedSegment): string {
    return relative(this.#root, join(this.#parents.get(topic) ?? this.#root, name));
  }
}

/** Call this once the node is listed. See `AbsenceFacts` for the times. */
export function recordAbsences(
  disk: Disk,
  state: ScrubState,
  tally: NodeTally,
  present: PresentCopies,
  times: { readonly nowMs: number; readonly metadataMs: number | null },
): void {
  const { node } = tally.node;
  const { snapshot } = tally.files;
  const former = state.absences.get(node) ?? [];
  if (!snapshot?.nodes.has(node)) {
    // Only metadata can show that a segment has expired, so an absence then ends only with the return of the copy.
    const remaining = former.filter(({ segment }) => !present.has(segment));
    state.absences.set(node, remaining);
    return;
  }
  if (!tally.complete) return;

  const absent = requiredCopies(snapshot, node).filter(({ name }) => !present.has(name));
  tally.copiesAbsent = absent.length;
  if (!tally.mayForget) return;

  const previous = new Map(former.map((absence) => [absence.segment, absence]));
  let ownCopies: ReadonlySet<string> | undefined;
  const absences = absent.map((entry) => {
    const path = present.pathOf(entry);
    const row = state.table.find(fileKey(copyKey(node, path), firstRecordOffset(sealOf(entry))));
    const lastSeenGood = row < 0 ? null : state.table.get(row).goodMs;
    const isInOwnState = () => (ownCopies ??= copiesInOwnState(disk, tally.node)).has(entry.name);
    const facts = { node, entry, path, lastSeenGood, isInOwnState, ...times };
    return judgeAbsence(facts, previous.get(entry.name));
  });
  state.absences.set(node, absences);

  const newFindings = absences.flatMap(({ segment, finding }) =>
    finding && !previous.get(segment)?.finding ? [finding] : [],
  );
  state.counters.set(node, countFindings(state.counters.get(node) ?? NO_COUNTERS, newFindings));
}

/** The segments of which the Raft state on the node's volume requires a copy. Empty if that state cannot be read. */
function copiesInOwnState(disk: Disk, node: NodeRoot): Set<string> {
  const own = orNull(() => readClusterState(disk, { metadata: [] }, [node]).own, isExpected);
  const required = own && own.kind !== 'absent' ? requiredCopies(own.snapshot, node.node) : [];
  return new Set(required.map(({ name }) => name));
}
