import { basename, join } from 'node:path';
import type { SegmentRecord } from '../../control-plane/segment-record.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { sealOf } from '../../policy/seal-decision.js';
import type { MendingQuestion } from '../judging/foresee-mending.js';
import { whySkipped } from '../judging/repair-task.js';
import { isUnlisted, segmentNames } from '../nodes/segment-targets.js';
import type { CopiesToCompare } from './compare-copies.js';
import type { ComparedNode, ListOptions } from './compared-nodes.js';
import type { ComparedNodes } from './compared-nodes.js';

/**
 * A segment that was not compared. `replica_not_supplied`: no node of its replica set was given;
 * `foreign_id`: the metadata lists it, and its directories cannot be named.
 */
export interface UncomparedSegment {
  readonly segment: string;
  readonly reason: 'replica_not_supplied' | 'foreign_id';
  readonly stray: readonly string[];
}

export interface ChosenSegment {
  readonly name: string;
  readonly record: SegmentRecord | null;
  /** The given nodes that are to have a copy. */
  readonly expected: readonly ComparedNode[];
  /** Those that have one all the same. */
  readonly stray: readonly ComparedNode[];
  readonly input: CopiesToCompare;
}

/** Every segment of which a node that is to have a copy was given; the others go to `skip`. */
export function* chooseSegments(
  given: ComparedNodes,
  snapshot: Snapshot | null,
  { segments, onApart, onStray, onDamaged, mending, live = false }: ListOptions,
  skip: (segment: UncomparedSegment) => void,
): Generator<ChosenSegment> {
  const wanted = segments && new Set(segments);
  for (const name of segmentNames(given.segments(), snapshot)) {
    if (wanted?.has(name) === false) continue;
    const record = snapshot?.byName.get(name) ?? null;
    const expected = given.expected(name, record, snapshot);
    const stray = given.holders(name).filter((node) => !expected.includes(node));
    const read = onStray ? [...expected, ...stray] : expected;
    if (read.length === 0) {
      const names = stray.map(({ node }) => node);
      skip({ segment: name, reason: 'replica_not_supplied', stray: names });
      continue;
    }
    const copies = read.flatMap((copy) => {
      const { node, root } = copy;
      const from = copy.copies.get(name) ?? null;
      return from === null ? [] : [{ node, from, root, isStray: !expected.includes(copy) }];
    });
    const seal = record?.state === 'sealed' ? sealOf(record) : null;
    const levelFrom = onApart && record?.state === 'active' ? record.startOffset : null;
    const absent =
      seal || levelFrom !== null ? expected.filter((node) => isAbsent(node, name)) : [];
    const input = {
      copies,
      absent: absent.map(({ node, root }) => ({ node, root })),
      seal,
      levelFrom,
      live,
      rule: given.rule,
      drawn: onDamaged !== undefined,
      tellsLost: onApart !== undefined,
    };
    const segment = { name, record, expected, stray, input };
    const question =
      mending && !given.rule && questionOf(segment, isUnlisted(name, snapshot), mending);
    yield question ? { ...segment, input: { ...input, question } } : segment;
  }
}

function questionOf(
  { name, record, expected, stray, input }: ChosenSegment,
  unlisted: boolean,
  { without, kept }: NonNullable<ListOptions['mending']>,
): MendingQuestion {
  const copies = [...expected, ...stray].flatMap((holder) => {
    const { node, root, problems } = holder;
    const isMissing = isAbsent(holder, name);
    if (root === null || (isMissing && !record)) return [];
    const path = holder.copies.get(name);
    const exists = typeof path === 'string';
    const obstacle =
      exists || isMissing
        ? null
        : (problems.find((one) => basename(one.path) === name) ?? problems[0] ?? null);
    const skipped = whySkipped(unlisted, stray.includes(holder));
    return {
      node,
      logRoot: root,
      directory: exists ? path : join(root, name),
      exists,
      obstacle,
      skipped,
    };
  });
  const absent = record
    ? record.replicaSet.filter((replica) => !expected.some(({ node }) => node === replica))
    : [];
  return {
    segment: name,
    seal: input.seal,
    activeFrom: input.levelFrom,
    absent,
    without,
    copies,
    kept: kept.get(name) ?? [],
  };
}

export function isAbsent({ copies, complete }: ComparedNode, name: string): boolean {
  return !copies.has(name) && complete;
}
