import { createHash } from 'node:crypto';
import { renderPage, script, style } from 'virtual:html-report';
import { utc } from '../../basics/timestamp.js';
import type { Overview } from '../../report-viewer/data/model.js';
import { dataBlock, dataText, type DataBlock } from './data-blocks.js';

/** Blocks all external resources and allows only the bundled script and style sheet. */
const CONTENT_SECURITY_POLICY = [
  "default-src 'none'",
  `script-src ${hashSource(script)}`,
  `style-src ${hashSource(style)}`,
  "base-uri 'none'",
  "form-action 'none'",
].join('; ');

/** Yields the HTML document in chunks: static page, data blocks, then the script. */
export function* pageFile(overview: Overview, blocks: readonly DataBlock[]): Generator<string> {
  // Round-trip through dataText so that the static page and the data use the same escaping.
  const safeOverview = JSON.parse(dataText(overview)) as Overview;
  yield `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${CONTENT_SECURITY_POLICY}">
<meta name="viewport" content="width=device-width">
<meta name="color-scheme" content="light dark">
<meta name="referrer" content="no-referrer">
<title>${escapeText(titleOf(safeOverview))}</title>
<style>${style}</style>
</head>
<body>
${renderPage(safeOverview)}
`;
  for (const { id, base64 } of [
    dataBlock('overview', dataText({ ...overview, findings: [] })),
    ...blocks,
  ]) {
    yield `<script type="application/octet-stream" id="${id}">${base64}</script>\n`;
  }
  yield `<script>${script}</script>\n</body>\n</html>\n`;
}

/** Starts with what distinguishes two reports, because a tab shows only the first words. */
function titleOf({ cluster, takenAt, headline }: Overview): string {
  return [cluster, utc(takenAt), headline, 'malachi report']
    .filter((part) => part !== null)
    .join(' · ');
}

function escapeText(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}

function hashSource(text: string): string {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
}
