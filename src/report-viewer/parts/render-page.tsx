import { renderToString } from 'preact-render-to-string';
import type { Overview } from '../data/model.js';
import { ReportPage } from './page.js';

/** The page's body as HTML. */
export function renderPage(overview: Overview): string {
  return renderToString(<ReportPage overview={overview} />);
}
