import { sumOf } from '../../basics/lists.js';
import type { MadeFile } from '../../operations/fixture/fixture.js';
import type { RunView } from '../page.js';
import { safeText } from '../../basics/safe-text.js';
import { renderTable } from '../table.js';
import { count, number } from '../words.js';

/** Text output of `fixture`: the generated files and their sizes. */
export function renderFixture(
  { out, files }: { readonly out: string; readonly files: readonly MadeFile[] },
  { style }: RunView,
): string {
  const rows = files.map(({ path, bytes }) => [path, number(bytes)]);
  const columns = [
    { head: 'FILE', flexible: true },
    { head: 'BYTES', align: 'right' },
  ] as const;
  const bytes = sumOf(files, (file) => file.bytes);
  const closing = `${count(files.length, 'file')}, ${count(bytes, 'byte')}.`;
  return `${style.chalk.bold(safeText(out))}\n${renderTable(columns, rows, style)}\n${closing}\n`;
}
