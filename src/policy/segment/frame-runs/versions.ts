import type { Interruptible } from '../../../basics/interruptible.js';
import { sweepRuns, type Span } from '../model/choice.js';
import type { Run } from './catalogue.js';
import { RunCursor, rangesEqual, type FileBytes } from './run-cursor.js';
import type { Version, Holder } from './span.js';
import { sumOf, itemAt } from '../../../basics/lists.js';

/**
 * Finds the distinct versions of the records in `[start, end)` and the runs that have each. Only
 * overlapping runs are compared: in large chunks while they agree, then record by record.
 * Periodically yields the number of bytes compared.
 *
 * @param cuts additional offsets at which to split spans.
 */
export function* findVersions(
  runs: readonly Run[],
  start: bigint,
  end: bigint,
  cuts: readonly bigint[],
  bytesOf: FileBytes,
): Interruptible<Span<Version>[]> {
  const spans: Span<Version>[] = [];
  let cursors = new Map<Run, RunCursor>();
  for (const part of sweepRuns(runs, start, end, cuts)) {
    cursors = new Map(
      part.runs.map((run) => [run, cursors.get(run) ?? new RunCursor(run, bytesOf)]),
    );
    for (const cursor of cursors.values()) cursor.seekOffset(part.first);
    for (const span of yield* compareRuns([...cursors.values()], part.first, part.end))
      spans.push(span);
  }
  return spans;
}

/** Cursors whose records are byte-identical. */
interface Group {
  readonly cursors: RunCursor[];
  readonly holders: Holder[];
  readonly bytes: number;
}

/**
 * Compares the records in `[first, end)`. Every cursor must start at `first` and is advanced to
 * `end`. Yields the number of bytes compared.
 */
function* compareRuns(
  cursors: readonly RunCursor[],
  first: bigint,
  end: bigint,
): Interruptible<Span<Version>[]> {
  const spans = new SpanList();
  const [lead] = cursors;
  let offset = first;
  while (offset < end) {
    const rest = Number(end - offset);
    // With fewer than two cursors there is nothing to compare.
    const count = lead && cursors.length > 1 ? Math.min(rest, lead.nextMark() - lead.record) : rest;
    const groups = groupEqual(cursors, count);
    yield sumOf(groups, ({ bytes }) => bytes);
    if (groups.length < 2 || count === 1) spans.add(offset, offset + BigInt(count), groups);
    else yield* compareRecords(groups, offset, count, spans);
    offset += BigInt(count);
  }
  return spans.spans;
}

/** Compares a differing range record by record. */
function* compareRecords(
  groups: readonly Group[],
  first: bigint,
  count: number,
  spans: SpanList,
): Interruptible<void> {
  for (const { cursors, holders } of groups) {
    cursors.forEach((cursor, n) => {
      cursor.jump(cursor.record - count, itemAt(holders, n).position);
    });
  }
  for (let n = 0; n < count; n++) {
    const offset = first + BigInt(n);
    // The cursors of a group are identical, so only the first is read.
    const leads = groups.flatMap(({ cursors: [cursor] }) => cursor ?? []);
    const membersOf = new Map(leads.map((lead, at) => [lead, itemAt(groups, at).cursors]));
    const recordGroups = groupEqual(leads, 1).map(({ cursors, bytes }) => {
      const members = cursors.flatMap((lead) => membersOf.get(lead) ?? []);
      const holders = members.map((cursor) => {
        const { run, position } = cursor;
        const isLead = cursors.includes(cursor);
        if (!isLead) cursor.jump(cursor.record + 1, position + bytes);
        return { run, position: isLead ? position - bytes : position };
      });
      return { cursors: members, holders, bytes };
    });
    spans.add(offset, offset + 1n, recordGroups);
    if (n % RECORDS_PER_YIELD === 0) yield 0;
  }
}

const RECORDS_PER_YIELD = 1000;

/** Advances each cursor by `count` records and groups the cursors by the bytes passed. */
function groupEqual(cursors: readonly RunCursor[], count: number): Group[] {
  const groups: Group[] = [];
  for (const cursor of cursors) {
    const { run, position } = cursor;
    const twin = groups.find(({ holders: [holder], cursors: [lead], bytes }) => {
      if (!holder || !lead || cursor.bytesLeft < bytes) return false;
      return rangesEqual(lead.source, holder.position, cursor.source, position, bytes);
    });
    if (twin) {
      cursor.jump(cursor.record + count, position + twin.bytes);
      twin.cursors.push(cursor);
      twin.holders.push({ run, position });
    } else {
      cursor.seek(cursor.record + count);
      const holders = [{ run, position }];
      groups.push({ cursors: [cursor], holders, bytes: cursor.position - position });
    }
  }
  return groups;
}

/** Merges consecutive spans in which the same runs agree. */
class SpanList {
  readonly spans: Span<Version>[] = [];

  add(first: bigint, end: bigint, groups: readonly Group[]): void {
    const versions = groups.map(({ bytes, holders }) => ({ bytes, holders }));
    const last = this.spans.at(-1);
    if (!last || !isSamePartition(last.versions, versions)) {
      this.spans.push({ first, end, versions });
      return;
    }
    this.spans[this.spans.length - 1] = {
      first: last.first,
      end,
      versions: last.versions.map(({ bytes, holders }, at) => ({
        bytes: bytes + itemAt(versions, at).bytes,
        holders,
      })),
    };
  }
}

function isSamePartition(a: readonly Version[], b: readonly Version[]): boolean {
  return (
    a.length === b.length &&
    a.every(({ holders }, at) => {
      const others = itemAt(b, at).holders;
      return (
        holders.length === others.length && holders.every(({ run }, n) => run === others[n]?.run)
      );
    })
  );
}
