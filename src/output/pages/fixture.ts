import { sumOf } from '../../basics/lists.js';
import { safeText } from '../../basics/safe-text.js';
import type { MadeFile } from '../../operations/fixture/fixture.js';
import type { RunView } from '../page.js';
import { renderResult } from '../result-page.js';
import { renderTable, type Column } from '../table.js';
import { count, number } from '../words.js';
import { SHOWN_ITEMS, shortened } from '../long-lists.js';
import { paragraphs } from '../prose.js';

interface Fixture {
  readonly out: string;
  readonly files: readonly MadeFile[];
}

const BYTES: Column = { head: 'BYTES', align: 'right' };

/** Text output of `fixture SPEC`: the generated files, or their totals if there are many. */
export function renderFixture(fixture: Fixture, view: RunView): string {
  const render = fixture.files.length > SHOWN_ITEMS ? renderTotals : renderFiles;
  return renderResult({ verdict: verdictOf(fixture), rows: render(fixture, view) }, view);
}

function renderFiles({ files }: Fixture, { style }: RunView): string {
  const rows = files.map(({ path, bytes }) => [path, number(bytes)]);
  return renderTable([{ head: 'FILE', flexible: true }, BYTES], rows, style);
}

/** One row for each entry of the output directory, which in a cluster is a node. */
function renderTotals({ files }: Fixture, { style }: RunView): string {
  const rows = [...Map.groupBy(files, ({ path }) => path.replace(/\/.*/s, '/'))].map(
    ([path, group]) => [path, number(group.length), number(sumOf(group, ({ bytes }) => bytes))],
  );
  const columns: Column[] = [
    { head: 'PATH', flexible: true },
    { head: 'FILES', align: 'right' },
    BYTES,
  ];
  const { shown, rest } = shortened(rows, 'paths');
  return renderTable(columns, shown, style) + paragraphs(rest, style);
}

/** Text output of `fixture --example`, whose files are always the same. */
export function renderExample(fixture: Fixture, view: RunView): string {
  return renderResult({ verdict: verdictOf(fixture) }, view);
}

function verdictOf({ out, files }: Fixture): string {
  const bytes = sumOf(files, (file) => file.bytes);
  return `Wrote ${count(files.length, 'file')} (${count(bytes, 'byte')}) to ${safeText(out)}.`;
}
