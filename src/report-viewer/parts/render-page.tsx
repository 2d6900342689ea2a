import { renderToString } from 'preact-render-to-string';
import type { Overview } from '../data/model.js';
import { ReportPage } from './page.js';

/** Renders the static page body to an HTML string. */
export function renderPage(overview: Overview): string {
  return renderToString(<ReportPage overview={overview} />);
}
