import { sumOf } from '../../basics/lists.js';
import { safeText } from '../../basics/safe-text.js';
import type { MadeFile } from '../../operations/fixture/fixture.js';
import type { RunView } from '../page.js';
import { renderResult } from '../result-page.js';
import { renderTable } from '../table.js';
import { count, number } from '../words.js';

interface Fixture {
  readonly out: string;
  readonly files: readonly MadeFile[];
}

/** Text output of `fixture SPEC`: the generated files and their sizes. */
export function renderFixture(fixture: Fixture, view: RunView): string {
  const rows = fixture.files.map(({ path, bytes }) => [path, number(bytes)]);
  const columns = [
    { head: 'FILE', flexible: true },
    { head: 'BYTES', align: 'right' },
  ] as const;
  const table = renderTable(columns, rows, view.style);
  return renderResult({ verdict: verdictOf(fixture), rows: table }, view);
}

/** Text output of `fixture --example`, whose files are always the same. */
export function renderExample(fixture: Fixture, view: RunView): string {
  return renderResult({ verdict: verdictOf(fixture) }, view);
}

function verdictOf({ out, files }: Fixture): string {
  const bytes = sumOf(files, (file) => file.bytes);
  return `Wrote ${count(files.length, 'file')} (${count(bytes, 'byte')}) to ${safeText(out)}.`;
}
