import { itemAt } from '../../basics/lists.js';
import {
  CONTROLS,
  expectedAfter,
  expectedOf,
  NOTHING_EXPECTED,
  type ColumnBlock,
  type Group,
} from './columns.js';
import type { CopyCell, CopySize, Integer, SegmentRow } from './model.js';

/** Decodes a block. `groups` must include the groups of this block and all earlier blocks. */
export function readColumns(block: ColumnBlock, groups: readonly Group[]): SegmentRow[] {
  let last = NOTHING_EXPECTED;
  return block.group.map((group, at) => {
    const forecast = expectedOf(last, group);
    const { topic, prefix } = itemAt(groups, group);
    const difference = itemAt(block.number, at);
    const number = difference === null ? null : difference + forecast.number;
    const start = decodeDelta(itemAt(block.start, at), forecast.start);
    const length = decodeDelta(itemAt(block.length, at), null);
    const bytes = decodeDelta(itemAt(block.bytes, at), null);
    const holes = block.holes[at];
    last = expectedAfter(forecast, number, { start, length });
    return {
      name: nameOf(prefix, number),
      topic,
      state: itemAt(block.state, at),
      rank: itemAt(block.rank, at),
      control: itemAt(CONTROLS, itemAt(block.control, at)),
      start,
      ...(holes && { holes }),
      length,
      bytes,
      copies: copiesOf(block, at, { records: length, bytes }),
      details: itemAt(block.details, at),
    };
  });
}

/** Decodes only the segment names, which keeps searching fast. */
export function* namesOf(block: ColumnBlock, groups: readonly Group[]): Generator<string, void> {
  let last = NOTHING_EXPECTED;
  for (const [at, group] of block.group.entries()) {
    const forecast = expectedOf(last, group);
    const difference = itemAt(block.number, at);
    const number = difference === null ? null : difference + forecast.number;
    last = expectedAfter(forecast, number, { start: null, length: null });
    yield nameOf(itemAt(groups, group).prefix, number);
  }
}

function copiesOf(block: ColumnBlock, at: number, seal: CopySize): CopyCell[] {
  const copies: CopyCell[] = [];
  let previousSize = seal;
  for (const column of block.copies) {
    const node = itemAt(column.node, at);
    if (node === null) break;
    const copy = {
      node,
      state: itemAt(column.state, at),
      records: decodeDelta(itemAt(column.records, at), previousSize.records),
      bytes: decodeDelta(itemAt(column.bytes, at), previousSize.bytes),
    };
    copies.push(copy);
    previousSize = {
      records: copy.records ?? previousSize.records,
      bytes: copy.bytes ?? previousSize.bytes,
    };
  }
  return copies;
}

function nameOf(prefix: string, number: number | null): string {
  return number === null ? prefix : `${prefix}${number}`;
}

function decodeDelta(difference: Integer | null, forecast: Integer | null): bigint | null {
  if (difference === null) return null;
  return forecast === null ? BigInt(difference) : BigInt(difference) + BigInt(forecast);
}
