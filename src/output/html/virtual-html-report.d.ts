/**
 * The report viewer, bundled at build time by `scripts/html-report.mjs`. It is declared here
 * because importing its source would require the DOM types.
 */
declare module 'virtual:html-report' {
  import type { Overview } from '../../report-viewer/data/model.js';

  /** Renders the static HTML body. */
  export function renderPage(overview: Overview): string;
  /** The browser bundle. */
  export const script: string;
  export const style: string;
}
