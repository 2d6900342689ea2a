import { Fragment, type JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { count, number, offsetsText, offsetRangesText } from '../../basics/counting.js';
import { itemAt } from '../../basics/lists.js';
import type { Overview, SegmentDetails, SegmentRow } from '../data/model.js';
import { StateMark } from '../parts/mark.js';
import { CopyFacts } from './copy-facts.js';
import { SealChart } from './seal-chart.js';
import { offsetsOfFirst } from '../data/row-offsets.js';

export interface PanelProps {
  readonly overview: Overview;
  readonly row: SegmentRow;
  /** `null` if the report has no details for the segment; `undefined` while loading. */
  readonly details: SegmentDetails | null | undefined;
  /** Each new object focuses the panel and expands the node's copy. */
  readonly selection: { readonly node: string | null };
  readonly onClose: () => void;
  /** Called before a link leads to another part of the page. */
  readonly onLeave: () => void;
}

/** The details panel: a segment's problems, a chart of its copies, and each copy's files. */
export function SegmentPanel(props: PanelProps): JSX.Element {
  const { overview, row, details, selection, onClose, onLeave } = props;
  const panel = useRef<HTMLElement>(null);
  const title = useRef<HTMLHeadingElement>(null);
  const state = itemAt(overview.segmentStates, row.state);
  useEscape(onClose);
  useLayoutEffect(() => title.current?.focus({ preventScroll: true }), [selection]);
  // The details arrive later, and make the panel taller.
  useLayoutEffect(() => {
    panel.current?.scrollIntoView({ block: 'nearest' });
  }, [selection, details]);
  return (
    <aside class="panel" ref={panel} aria-labelledby="panel-title">
      <header>
        <h3 id="panel-title" ref={title} tabIndex={-1}>
          {row.name}
        </h3>
        <button type="button" onClick={onClose}>
          Close
        </button>
      </header>
      <p>
        <StateMark state={state} /> <SealText row={row} />
      </p>
      {details === null && row.rank !== null && (
        <p>Details are omitted for this segment. Only the most severe cases are included.</p>
      )}
      {details?.sentences.map((sentence) => (
        <p key={sentence}>{sentence}</p>
      ))}
      {details && details.steps.length > 0 && (
        <p>
          {details.steps.map((step, at) => (
            <Fragment key={step}>
              {at > 0 && ', '}
              <a href={`#step-${step}`} onClick={onLeave}>
                Step {step}
              </a>
            </Fragment>
          ))}
        </p>
      )}
      <SealChart overview={overview} row={row} details={details ?? null} />
      {details && <OffsetLists details={details} />}
      <h4>Copies</h4>
      {row.copies.map((copy) => (
        <CopyFacts
          key={copy.node}
          overview={overview}
          row={row}
          copy={copy}
          details={details?.copies.find((one) => one.node === overview.nodes[copy.node]?.name)}
          selection={overview.nodes[copy.node]?.name === selection.node ? selection : null}
        />
      ))}
    </aside>
  );
}

/** Handles Escape wherever the focus is, except in a search box that the key clears. */
function useEscape(onEscape: () => void): void {
  useLayoutEffect(() => {
    const listen = ({ key, target }: KeyboardEvent): void => {
      const clearsSearch = target instanceof HTMLInputElement && target.value !== '';
      if (key === 'Escape' && !clearsSearch) onEscape();
    };
    addEventListener('keydown', listen);
    return () => removeEventListener('keydown', listen);
  }, [onEscape]);
}

function OffsetLists({
  details,
}: {
  readonly details: NonNullable<PanelProps['details']>;
}): JSX.Element {
  return (
    <>
      {details.lost.length > 0 && (
        <>
          <h4>Unrecoverable records</h4>
          <ul>
            {details.lost.map((run) => (
              <li key={String(run.first)}>
                {offsetsText(run)}
                {run.written !== null && `, written ${run.written}`}
              </li>
            ))}
          </ul>
        </>
      )}
      {details.differs.length > 0 && (
        <>
          <h4>Where the copies differ</h4>
          <ul class="runs">
            {details.differs.map(({ first, last, nodes }) => (
              <li key={String(first)}>
                {offsetsText({ first, last })}: {nodes.join(', ')}
              </li>
            ))}
          </ul>
        </>
      )}
    </>
  );
}

function SealText({ row }: { readonly row: SegmentRow }): JSX.Element {
  const { start, length, bytes } = row;
  if (start === null) return <span>Not listed in the supplied metadata.</span>;
  if (length === null || bytes === null) return <span>Active, from offset {start}.</span>;
  const offsets = offsetsOfFirst(length, row);
  return (
    <span>
      Sealed with{' '}
      {offsets.length === 0
        ? 'no records'
        : `${count(length, 'record')}, ${offsetRangesText(offsets)}`}
      , {number(bytes)} bytes.
    </span>
  );
}
