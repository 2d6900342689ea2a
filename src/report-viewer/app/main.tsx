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
  const overview = await readBlock<Overview>('data-overview');
  const matrix = document.getElementById('matrix');
  if (!overview || !matrix) return;
  const table = new SegmentTable();
  for (let at = 0; ; at++) {
    const block = await readBlock<ColumnBlock>(`data-rows-${at}`);
    if (!block) break;
    table.add(block);
  }
  document.documentElement.classList.add('live');
  render(<Segments overview={overview} table={table} />, matrix);
}

void startViewer();
