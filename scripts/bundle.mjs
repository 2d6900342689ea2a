// Bundles the command line into dist/bundle, which `npm run build` does after the compiler. A run then
// loads a few files instead of a hundred, and a worker thread loads one of its own.
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { build, transformWithEsbuild } from 'vite';
import { htmlReport } from './html-report.mjs';
import { quickSpreads } from './quick-spreads.mjs';
import { commit } from './source.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const output = `${root}dist/bundle`;
const source = (path) => `${root}src/${path}.ts`;

/** What is loaded for every command, before anything else. */
const MAIN = ['cli/run'].map(source);
/** What works with worker threads: most runs have no use for it. */
const POOL = ['jobs/pool'].map(source);
/** What `inspect` needs beside it, the command that is run most. */
const INSPECT = [
  'cli/program',
  'cli/commands/inspect',
  'operations/inspect/inspect',
  'engine/reading/inspect-file',
].map(source);
/** What `inspect` needs to answer in text. */
const TEXT = [
  'output/pages/inspect',
  'output/prose',
  'output/style',
  'engine/output-files/output-place',
].map(source);
/** What commands need that are given nodes and metadata. To load a file takes as long as 10 KiB more of another. */
const NODES = [
  'cli/options/nodes',
  'cli/notes',
  'engine/cluster/metadata',
  'engine/inventory/take-inventory',
  'engine/quarantine/quarantine-name',
  'policy/seal/overrun-plan',
].map(source);
/** What many other commands need of that which follows: they are not to load all of it. */
const COPIES = [
  'format/healing/heal-bits',
  'engine/copies/copy-directory',
  'engine/copies/copy-targets',
  'engine/quarantine/quarantine-manifest',
  'engine/quarantine/whole-pieces',
  'engine/reading/scan-log-file',
].map(source);
/** What `compare`, `diagnose` and `report` share. */
const COMPARE = [
  'operations/compare/compare',
  'operations/compare/compare-copies',
  'engine/inventory/entry-texts',
  'policy/model/need',
  'output/diagnosis/needs',
].map(source);

const DIAGNOSIS_TEXT = ['output/diagnosis/diagnosis-page'].map(source);
/** What a worker thread needs for `inspect`. */
const JOB = ['jobs/worker', 'engine/reading/inspect-file'].map(source);

/** The modules, everything that they import, and what that imports in turn. */
function closure(ids, getModuleInfo, found = new Set()) {
  for (const id of ids) {
    if (found.has(id)) continue;
    found.add(id);
    const module = getModuleInfo(id);
    if (!module) throw new Error(`${id} is named for a chunk, and is not in the bundle`);
    closure(module.importedIds, getModuleInfo, found);
  }
  return found;
}

/** Puts every module into the first of these chunks that needs it; the others get chunks of those that are needed together. */
function chunks(wanted) {
  const needed = new Map();
  return (id, { getModuleInfo }) => {
    for (const [name, modules] of Object.entries(wanted)) {
      if (!needed.has(name)) needed.set(name, closure(modules, getModuleInfo));
      if (needed.get(name).has(id)) return name;
    }
    return undefined;
  };
}

/**
 * Commander can run commands that are programs of their own. None of these is, and what it loads for them is a
 * tenth of a run's start.
 */
const withoutPrograms = {
  name: 'without-programs',
  transform: (code, id) =>
    id.endsWith('commander/lib/command.js')
      ? code.replace("require('node:child_process')", '{}')
      : undefined,
};

/** Chalk asks the terminal for its colours when it is loaded, with all of `node:tty`. `output/style.ts` tells it instead. */
const withoutColourProbe = {
  name: 'without-colour-probe',
  load: (id) =>
    id.endsWith('chalk/source/vendor/supports-color/index.js') ? 'export default {};' : undefined,
};

/**
 * Shortens local names only: those of a module's functions and classes stay, so that the trace of an unexpected error can
 * be read. One character beyond ASCII would make V8 hold, and scan, a whole file in two bytes a character.
 */
const minified = {
  name: 'minified',
  async generateBundle(_, bundle) {
    const options = { minify: true, charset: 'ascii', target: 'node20', sourcemap: false };
    for (const chunk of Object.values(bundle).filter(({ type }) => type === 'chunk')) {
      chunk.code = (await transformWithEsbuild(chunk.code, chunk.fileName, options)).code;
    }
  },
};

/** CommonJS, because Node starts it faster: no graph to link, no table of each builtin's exports to fill. */
function bundle(name, entry, manualChunks) {
  return build({
    root,
    configFile: false,
    logLevel: 'error',
    plugins: [htmlReport(), withoutPrograms, withoutColourProbe, minified, quickSpreads],
    json: { stringify: true, namedExports: false },
    ssr: { noExternal: true },
    build: {
      ssr: true,
      target: 'node20',
      outDir: output,
      emptyOutDir: false,
      // A module that is wrapped in a function is parsed twice.
      commonjsOptions: { strictRequires: 'auto' },
      minify: false,
      license: { fileName: `${name}-licenses.md` },
      rollupOptions: {
        input: { [name]: source(entry) },
        output: {
          format: 'cjs',
          entryFileNames: '[name].js',
          chunkFileNames: `${name}-[name].js`,
          manualChunks,
          hoistTransitiveImports: false,
        },
      },
    },
  });
}

await bundle(
  'main',
  'cli/run',
  chunks({
    main: MAIN,
    run: INSPECT,
    pool: POOL,
    text: TEXT,
    nodes: NODES,
    copies: COPIES,
    comparing: COMPARE,
    diagnosis: DIAGNOSIS_TEXT,
  }),
);
await bundle('worker', 'jobs/worker', chunks({ worker: JOB }));
writeFileSync(`${output}/package.json`, '{ "type": "commonjs" }\n');
writeFileSync(`${root}dist/build.json`, `${JSON.stringify({ commit: commit() })}\n`);
