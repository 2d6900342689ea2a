import { createHash } from 'node:crypto';
import { renderPage, script, style } from 'virtual:html-report';
import type { Overview } from '../../report-viewer/data/model.js';
import { dataBlock, dataText, type DataBlock } from './data-blocks.js';

/** Nothing is loaded from anywhere, and nothing runs but what the file was made with. */
const POLICY = [
  "default-src 'none'",
  `script-src ${hashSource(script)}`,
  `style-src ${hashSource(style)}`,
  "base-uri 'none'",
  "form-action 'none'",
].join('; ');

/** The report as one HTML file, in pieces. */
export function* pageFile(overview: Overview, blocks: readonly DataBlock[]): Generator<string> {
  // Rendered from what is read back, so that the page shows the same characters escaped as the data has.
  const safeOverview = JSON.parse(dataText(overview)) as Overview;
  yield `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${POLICY}">
<meta name="viewport" content="width=device-width">
<meta name="color-scheme" content="light dark">
<meta name="referrer" content="no-referrer">
<title>malachi report</title>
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

function hashSource(text: string): string {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
}
