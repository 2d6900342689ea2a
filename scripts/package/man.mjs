// Writes the manual pages into a directory: node scripts/package/man.mjs DIRECTORY
import { mkdirSync, writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { createServer } from 'vite';
import { root, sourceDate } from '../source.mjs';

/** Generates the pages from the command definitions in src. */
export async function writeManualPages(directory) {
  const server = await createServer({
    root,
    configFile: false,
    appType: 'custom',
    logLevel: 'error',
    optimizeDeps: { noDiscovery: true },
    server: { middlewareMode: true, watch: null, ws: false },
  });
  try {
    const { manualProgram } = await server.ssrLoadModule('/src/cli/man/program.ts');
    const { manualPages } = await server.ssrLoadModule('/src/cli/man/pages.ts');
    const date = new Date(sourceDate() * 1000);
    mkdirSync(directory, { recursive: true });
    for (const [name, text] of manualPages(await manualProgram(), date)) {
      writeFileSync(`${directory}/${name}`, text);
    }
  } finally {
    await server.close();
  }
}

if (import.meta.url === pathToFileURL(process.argv[1]).href) {
  await writeManualPages(process.argv[2] ?? 'out/man');
}
