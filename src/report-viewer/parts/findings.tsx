import type { JSX } from 'preact';
import { number } from '../../basics/counting.js';
import { itemAt } from '../../basics/lists.js';
import type { CopyCell, Overview, SegmentRow } from '../data/model.js';
import { StateMark } from './mark.js';

/** The static table of segments that need attention, used in print and without JavaScript. */
export function FindingTable({ overview }: { readonly overview: Overview }): JSX.Element {
  const { findings, nodes, segmentStates, counts } = overview;
  const total = segmentStates.reduce(
    (sum, { tone }, at) => sum + (tone === 'good' ? 0 : itemAt(counts, at)),
    0,
  );
  if (total === 0) return <p class="findings">No segment needs attention.</p>;
  return (
    <div class="findings">
      <table>
        <caption>
          {total > findings.length
            ? `The first ${number(findings.length)} of ${number(total)} segments that need attention, most severe first`
            : 'Segments that need attention, most severe first'}
        </caption>
        <thead>
          <tr>
            <th scope="col">Segment</th>
            <th scope="col">Status</th>
            <th scope="col">Readable/sealed records</th>
            {nodes.map(({ name }) => (
              <th key={name} scope="col">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {findings.map((row) => (
            <FindingRow key={row.name} row={row} overview={overview} />
          ))}
        </tbody>
      </table>
    </div>
  );
}

interface RowProps {
  readonly row: SegmentRow;
  readonly overview: Overview;
}

function FindingRow({ row, overview }: RowProps): JSX.Element {
  const { nodes } = overview;
  return (
    <tr id={row.name}>
      <th scope="row">{row.name}</th>
      <td>
        <SegmentLabel row={row} overview={overview} />
      </td>
      <td class="number">{row.length === null ? '–' : number(row.length)}</td>
      {nodes.map(({ name }, node) => {
        const copy = row.copies.find((one) => one.node === node);
        return (
          <td key={name}>{copy ? <CopyLabel copy={copy} row={row} overview={overview} /> : '–'}</td>
        );
      })}
    </tr>
  );
}

/** Shows a segment's state and, if it has unrecoverable records, how many. */
export function SegmentLabel({ row, overview }: RowProps): JSX.Element {
  const state = itemAt(overview.segmentStates, row.state);
  const loss = overview.lostRecords.find(({ segment }) => segment === row.name);
  return (
    <>
      <StateMark state={state} />
      {loss && <span class="held"> {number(loss.records)} unrecoverable</span>}
    </>
  );
}

/** Shows a copy's state, and its readable records if they differ from the sealed length. */
export function CopyLabel({
  copy,
  row,
  overview,
}: RowProps & { readonly copy: CopyCell }): JSX.Element {
  const state = itemAt(overview.copyStates, copy.state);
  return (
    <>
      <StateMark state={state} />
      {copy.records !== null && copy.records !== row.length && (
        <span class="held">
          {' '}
          {number(copy.records)}
          {row.length !== null && `/${number(row.length)}`} readable
        </span>
      )}
    </>
  );
}
