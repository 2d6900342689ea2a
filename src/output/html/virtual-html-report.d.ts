/** The page, bundled when the kit is built (`scripts/html-report.mjs`): its types need a browser's. */
declare module 'virtual:html-report' {
  import type { Overview } from '../../report-viewer/data/model.js';

  /** The body that stands without script, as HTML. */
  export function renderPage(overview: Overview): string;
  /** What runs in the browser. */
  export const script: string;
  export const style: string;
}
