import type { JSX } from 'preact';
import { number } from '../../basics/counting.js';
import { itemAt } from '../../basics/lists.js';
import type { CopyCell, Overview, SegmentRow } from '../data/model.js';
import { StateMark } from './mark.js';

/** The static table of copies that need attention, used in print and without JavaScript. */
export function FindingTable({ findings, affectedCopies }: Overview): JSX.Element {
  if (affectedCopies === 0) return <p class="findings">No copy needs attention.</p>;
  return (
    <div class="findings">
      <table>
        <caption>
          {affectedCopies > findings.length
            ? `The first ${number(findings.length)} of ${number(affectedCopies)} copies that need attention, most severe first`
            : 'Copies that need attention, most severe first'}
        </caption>
        <thead>
          <tr>
            <th scope="col">Segment</th>
            <th scope="col">Copy</th>
            <th scope="col" class="number">
              Readable/sealed
            </th>
            <th scope="col">State</th>
            <th scope="col">To do</th>
          </tr>
        </thead>
        <tbody>
          {findings.map(({ segment, node, records, state, action }, at) => (
            <tr key={at} id={findings[at - 1]?.segment === segment ? undefined : segment}>
              <th scope="row">{segment}</th>
              <td>{node}</td>
              <td class="number">{records}</td>
              <td>
                <StateMark state={state} />
              </td>
              <td>{action.word}</td>
            </tr>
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

/** Shows what a segment needs and, if it has unrecoverable records, how many. */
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
