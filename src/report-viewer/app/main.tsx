import { render } from 'preact';
import type { ColumnBlock } from '../data/columns.js';
import type { Overview } from '../data/model.js';
import { addCopyButtons } from './copy-buttons.js';
import { readBlock } from './data-blocks.js';
import { SegmentTable } from './segment-table.js';
import { Segments } from './segments.js';
import '../style/page.css';

/**
 * Browser entry point. Decodes the embedded data and replaces the static findings table with the
 * interactive matrix. The static page stays usable while loading, and if loading fails.
 */
async function startViewer(): Promise<void> {
  addCopyButtons();
  const rowBlocks = [...document.querySelectorAll('script[id^="data-rows-"]')];
  const [overview, ...blocks] = await Promise.all([
    readBlock<Overview>('data-overview'),
    ...rowBlocks.map(({ id }) => readBlock<ColumnBlock>(id)),
  ]);
  const matrix = document.getElementById('matrix');
  if (!overview || !matrix) return;
  const table = new SegmentTable(overview.copyStates);
  for (const block of blocks) if (block) table.add(block);
  document.documentElement.classList.add('live');
  render(<Segments overview={overview} table={table} />, matrix);
}

void startViewer();
