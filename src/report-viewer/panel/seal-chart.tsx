import type { JSX } from 'preact';
import { number, offsetsText } from '../../basics/counting.js';
import { itemAt } from '../../basics/lists.js';
import type { OffsetRun, Overview, SegmentDetails, SegmentRow } from '../data/model.js';
import { nodeLabels } from '../data/node-labels.js';
import { offsetsOfFirst } from '../data/row-offsets.js';

interface ChartProps {
  readonly overview: Overview;
  readonly row: SegmentRow;
  readonly details: SegmentDetails | null;
}

/** Legend labels for the sections of a bar, in paint order. */
const KINDS = {
  readable: 'readable',
  behind: 'intact after the corruption',
  differs: 'differs',
  lost: 'unrecoverable',
} as const;

/** Compares each copy with the sealed range: one bar per copy, on a shared offset axis. */
export function SealChart({ overview, row, details }: ChartProps): JSX.Element | null {
  const seal = offsetsOfFirst(row.length, row);
  const labels = nodeLabels(overview.nodes);
  const bars = row.copies.map((copy) => {
    const { name } = itemAt(overview.nodes, copy.node);
    const facts = details?.copies.find(({ node }) => node === name);
    // On a tie every node is listed as differing, even one with a good copy.
    const differs = itemAt(overview.copyStates, copy.state).tone === 'good' ? [] : details?.differs;
    const runs: Record<keyof typeof KINDS, readonly OffsetRun[]> = {
      readable: facts?.readable ?? offsetsOfFirst(copy.records, row),
      behind: facts?.behindDamage ?? [],
      differs: differs?.filter(({ nodes }) => nodes.includes(name)) ?? [],
      // Do not mark records as lost on a copy that was not read.
      lost: details && copy.records !== null ? details.lost : [],
    };
    const parts = Object.entries(runs).flatMap(([kind, list]) =>
      list.map((run) => ({ ...run, kind })),
    );
    return { name, copy, parts };
  });
  const allParts = bars.flatMap(({ parts }) => parts);
  const ends = [...seal, ...allParts].flatMap(({ first, last }) => [BigInt(first), BigInt(last)]);
  if (ends.length === 0) return null;
  const from = ends.reduce((a, b) => (a < b ? a : b));
  const to = ends.reduce((a, b) => (a > b ? a : b));
  const share = (records: bigint): string => `${(Number(records) / Number(to - from + 1n)) * 100}%`;
  const box = ({ first, last }: OffsetRun): { left: string; width: string } => ({
    left: share(BigInt(first) - from),
    width: share(BigInt(last) - BigInt(first) + 1n),
  });
  return (
    <figure class="seal-chart">
      <figcaption>
        Records in each copy{row.length === null ? '' : ' compared with the sealed length'},{' '}
        {offsetsText({ first: from, last: to })}
      </figcaption>
      <ul class="bars">
        {bars.map(({ name, copy, parts }) => (
          <li key={name}>
            <span class="name" title={name}>
              {labels[copy.node]}
            </span>
            <span class="track" aria-hidden="true">
              {seal.map((run) => (
                <span key={`seal ${run.first}`} class="seal" style={box(run)} />
              ))}
              {parts.map((part, at) => (
                <span key={at} class={part.kind} style={box(part)} />
              ))}
            </span>
            <span class="held">
              {copy.records === null ? '?' : number(copy.records)}
              {row.length !== null && ` of ${number(row.length)}`}
            </span>
          </li>
        ))}
      </ul>
      <ul class="legend" aria-hidden="true">
        {Object.entries(KINDS)
          .filter(([kind]) => allParts.some((part) => part.kind === kind))
          .map(([kind, words]) => (
            <li key={kind}>
              <i class={kind} /> {words}
            </li>
          ))}
      </ul>
    </figure>
  );
}
