// Measures the HTML report's size, load time and scrolling performance in a headless browser.
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { createServer } from 'vite';
import { htmlReport } from '../scripts/html-report.mjs';
import { IS_TINY, sized } from './size.mjs';

const RUNS = sized(5, 1);
const SEGMENTS = Number(process.env.SEGMENTS ?? sized(100_000, 1000));
const WANTED = { bytes: 3_000_000, usableMs: 3000, elements: 20_000, longestTaskMs: 200 };

const server = await createServer({
  configFile: false,
  logLevel: 'error',
  appType: 'custom',
  plugins: [htmlReport()],
  optimizeDeps: { noDiscovery: true },
  server: { middlewareMode: true, hmr: false, ws: false, watch: null },
});
const directory = mkdtempSync(join(tmpdir(), 'malachi-bench-'));
let browser;
try {
  const { makeReport } = await server.ssrLoadModule('/test/helpers/clusters/report-data.ts');
  const { pageFile } = await server.ssrLoadModule('/src/output/html/page-file.ts');
  const { startBrowser } = await server.ssrLoadModule('/test/report-viewer/browser.ts');
  const { overview, blocks } = makeReport({ segments: SEGMENTS, nodes: 3, findingEvery: 100 });
  const path = join(directory, 'report.html');
  writeFileSync(path, [...pageFile(overview, blocks)].join(''));
  browser = await startBrowser();
  const runs = [];
  for (let run = 0; run < RUNS; run++) runs.push(await measure(pathToFileURL(path).href));
  const found = { bytes: statSync(path).size };
  for (const key of Object.keys(runs[0])) found[key] = median(runs.map((run) => run[key]));
  console.log(`${SEGMENTS} segments of 3 copies, medians of ${RUNS}`);
  for (const [key, value] of Object.entries(found)) {
    const isOver = value > (WANTED[key] ?? Infinity);
    if (isOver && !IS_TINY) process.exitCode = 1;
    const wanted = WANTED[key] === undefined ? '' : `  wanted at most ${WANTED[key]}`;
    console.log(`${key.padEnd(14)} ${String(Math.round(value)).padStart(9)}${wanted}`);
  }
} finally {
  await browser?.close();
  await server.close();
  rmSync(directory, { recursive: true });
}

async function measure(url) {
  const context = await browser.newContext({ viewport: { width: 1440, height: 1000 } });
  const page = await context.newPage();
  let usableMs = 0;
  const openingTaskMs = await longestTask(page, async () => {
    await page.goto(url);
    await page.waitForSelector('.live .grid [role=rowheader]');
    usableMs = await page.evaluate(() => performance.now());
  });
  const paintedMs = await page.evaluate(() => performance.getEntriesByType('paint')[0].startTime);
  await page.getByLabel('Show').selectOption('all');
  const longestTaskMs = await longestTask(page, () => page.evaluate(scrollThrough));
  const elements = await page.evaluate(() => document.querySelectorAll('*').length);
  const heapMib = await page.evaluate(() => performance.memory.usedJSHeapSize / 2 ** 20);
  await context.close();
  return { paintedMs, usableMs, openingTaskMs, longestTaskMs, elements, heapMib };
}

/** Runs in the browser. Mixes small scroll steps with long jumps. */
async function scrollThrough() {
  const grid = document.querySelector('.grid');
  for (let step = 0; step < 120; step++) {
    grid.scrollTop += step % 10 === 0 ? grid.scrollHeight / 13 : 300;
    await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
  }
}

/** Returns the CPU time of the longest task on the page's main thread. */
async function longestTask(page, act) {
  await browser.startTracing(page, { categories: ['toplevel'] });
  await act();
  const { traceEvents } = JSON.parse((await browser.stopTracing()).toString());
  const isMain = ({ name, args }) => name === 'thread_name' && args.name === 'CrRendererMain';
  const threads = new Set(traceEvents.filter(isMain).map(({ pid, tid }) => `${pid} ${tid}`));
  const tasks = traceEvents.filter(({ pid, tid, tdur }) => tdur && threads.has(`${pid} ${tid}`));
  return Math.max(...tasks.map(({ tdur }) => tdur)) / 1000;
}

function median(values) {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)];
}
