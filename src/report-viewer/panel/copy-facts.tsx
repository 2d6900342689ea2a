import type { ComponentChildren, JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { number, offsetsText } from '../../basics/counting.js';
import { itemAt } from '../../basics/lists.js';
import type { CopyCell, CopyDetails, OffsetRun, Overview, SegmentRow } from '../data/model.js';
import { CopyLabel } from '../parts/findings.js';
import { FileEntry } from './file-facts.js';

interface CopyProps {
  readonly overview: Overview;
  readonly row: SegmentRow;
  readonly copy: CopyCell;
  readonly details: CopyDetails | undefined;
  /** Set if this copy is selected. Each new object expands it, even if the reader collapsed it. */
  readonly selection: object | null;
}

export function CopyFacts({ overview, row, copy, details, selection }: CopyProps): JSX.Element {
  const { name } = itemAt(overview.nodes, copy.node);
  const { need = null, readable = [], behindDamage = [], fenced = null } = details ?? {};
  const { path = null, digest = null, files = [] } = details ?? {};
  const isGood = overview.copyStates[copy.state]?.tone === 'good';
  const element = useRef<HTMLDetailsElement>(null);
  useLayoutEffect(() => {
    if (selection === null || element.current === null) return;
    element.current.open = true;
    element.current.scrollIntoView({ block: 'nearest' });
  }, [selection, details]);
  return (
    <details class="copy" ref={element} open={selection !== null || !isGood}>
      <summary>
        <b>{name}</b> <CopyLabel copy={copy} row={row} overview={overview} />
      </summary>
      {need !== null && <p>{need}</p>}
      <dl>
        <Fact name="Records">{copy.records === null ? 'unknown' : number(copy.records)}</Fact>
        {copy.bytes !== null && <Fact name="Record bytes">{number(copy.bytes)}</Fact>}
        {readable.length > 0 && <Fact name="Readable">{runsText(readable)}</Fact>}
        {behindDamage.length > 0 && (
          <Fact name="Intact">{runsText(behindDamage)}, after the corruption</Fact>
        )}
        {fenced !== null && <Fact name="Fenced">{fenced ? 'yes' : 'no'}</Fact>}
        {path !== null && (
          <Fact name="Path">
            <code>{path}</code>
          </Fact>
        )}
        {digest !== null && (
          <Fact name="Digest">
            <code>{digest}</code>
          </Fact>
        )}
      </dl>
      {files.map((file) => (
        <FileEntry key={file.name} file={file} />
      ))}
    </details>
  );
}

const SHOWN_RUNS = 5;

function runsText(runs: readonly OffsetRun[]): string {
  const text = runs.slice(0, SHOWN_RUNS).map(offsetsText).join(', ');
  return runs.length > SHOWN_RUNS ? `${text} and more` : text;
}

function Fact({
  name,
  children,
}: {
  readonly name: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}
