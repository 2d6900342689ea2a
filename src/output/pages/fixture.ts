import { sumOf } from '../../basics/lists.js';
import type { MadeFile } from '../../operations/fixture/fixture.js';
import type { RunView } from '../page.js';
import { renderResult } from '../result-page.js';
import { safeText } from '../../basics/safe-text.js';
import { renderTable } from '../table.js';
import { count, number } from '../words.js';

/** Text output of `fixture`: the generated files and their sizes. */
export function renderFixture(
  { out, files }: { readonly out: string; readonly files: readonly MadeFile[] },
  view: RunView,
): string {
  const rows = files.map(({ path, bytes }) => [path, number(bytes)]);
  const columns = [
    { head: 'FILE', flexible: true },
    { head: 'BYTES', align: 'right' },
  ] as const;
  const bytes = sumOf(files, (file) => file.bytes);
  const verdict = `Wrote ${count(files.length, 'file')} (${count(bytes, 'byte')}) to ${safeText(out)}.`;
  return renderResult({ verdict, rows: renderTable(columns, rows, view.style) }, view);
}
