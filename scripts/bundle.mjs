// Bundles the CLI into dist/bundle, so that a run loads a few files instead of a hundred. Worker
// threads get their own bundle. `build.mjs` runs this script after the compiler.
import { appendFileSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { build } from 'vite';
import { htmlReport } from './html-report.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const output = `${root}dist/bundle`;
/** Throws if the file is missing, so that a moved module cannot silently drop out of its chunk. */
const source = (path) => realpathSync(`${root}src/${path}.ts`);

/** Modules that every command loads first. */
const MAIN = ['cli/run'].map(source);
/** Worker thread support, which most runs do not need. */
const POOL = ['engine/runtime/pool'].map(source);
/** Additional modules for `inspect`, the most frequently used command. */
const INSPECT = [
  'cli/program',
  'cli/commands/inspect',
  'operations/inspect/inspect',
  'operations/inspect/inspect-exit',
  'engine/reading/inspect-file',
].map(source);
/** Modules for the text output of `inspect`. */
const TEXT = [
  'output/pages/inspect',
  'output/prose',
  'output/style',
  'engine/output-files/output-place',
].map(source);
/** Shared by commands that take nodes and metadata. An extra file costs as much as 10 KiB. */
const NODES = [
  'cli/options/nodes',
  'cli/options/hosts',
  'cli/warnings',
  'policy/commands/next-calls',
  'engine/cluster/volumes',
  'engine/cluster/volume-facts',
  'operations/cluster/resolve-cluster',
  'engine/cluster/metadata',
  'engine/cluster/cluster-state',
  'engine/inventory/take-inventory',
  'engine/quarantine/quarantine-name',
  'policy/overruns/overrun-plan',
].map(source);
/** Widely used modules, split out so that commands need not load the whole COMPARE chunk. */
const COPIES = [
  'format/healing/heal-bits',
  'format/frame/frame-chain',
  'engine/cluster/running-nodes',
  'engine/copies/copy-directory',
  'engine/copies/copy-targets',
  'engine/quarantine/quarantine-manifest',
  'engine/quarantine/padded-backups',
  'engine/reading/scan-log-file',
].map(source);
/** Shared by `plan-overrun` and `settle`, which then need neither of the next two chunks. */
const OVERRUNS = [
  'cli/commands/plan-overrun',
  'cli/suggest-snapshot',
  'operations/hosts/overruns',
  'output/pages/plan-overrun',
].map(source);
/** Shared by `compare`, `diagnose` and `report`. */
const COMPARE = [
  'operations/compare/compare',
  'operations/compare/compare-copies',
  'engine/inventory/entry-texts',
  'operations/cluster/guess-targets',
  'policy/advice/next/missing-nodes',
  'policy/segment/model/need',
  'policy/advice/plan/segment-options',
  'policy/metadata/consumer-gaps',
  'output/diagnosis/actions',
].map(source);

const DIAGNOSIS_TEXT = [
  'output/diagnosis/diagnosis-page',
  'output/diagnosis/diagnosis-document',
].map(source);
/** Modules that a worker thread needs for `inspect`. */
const JOB = ['worker', 'engine/reading/inspect-file'].map(source);

/** Assigns each module to the first chunk that lists or imports it. The bundler groups the remaining modules. */
function chunks(wanted) {
  return Object.entries(wanted).map(([name, ids]) => ({ name, test: (id) => ids.includes(id) }));
}

/** Drops chalk's colour detection, whose imports slow every start. `output/style.ts` sets the level. */
const withoutColourDetection = {
  name: 'without-colour-detection',
  load: (id) =>
    id.endsWith('chalk/source/vendor/supports-color/index.js') ? 'export default {};' : undefined,
};

/** Points the lazy require of cli-table3 at its own bundle, which --json runs never load. */
const lazyTables = {
  name: 'lazy-tables',
  enforce: 'pre',
  transform(code, id) {
    if (id !== source('output/table')) return undefined;
    const call = "createRequire(import.meta.url)('cli-table3')";
    if (!code.includes(call)) throw new Error(`${id}: expected ${call}`);
    return code
      .replace(call, "require('./cli-table3.js')")
      .replace("import { createRequire } from 'node:module';", '');
  },
};

/** Loads libzstd from a bundle file of its own, so that runs without zstd batches never read it. */
const lazyLibzstd = {
  name: 'lazy-libzstd',
  enforce: 'pre',
  load: (id) =>
    id === source('format/batch/libzstd-binary')
      ? "export const libzstdBinary = () => Buffer.from(require('./libzstd-wasm.js'), 'base64');"
      : undefined,
};

/**
 * Shortens local names only, so that stack traces stay readable. Emits ASCII, because a single
 * non-ASCII character makes V8 store and scan the entire file at two bytes per character.
 */
const MINIFY = {
  compress: false,
  mangle: { toplevel: false },
  codegen: { removeWhitespace: true, asciiOnly: true },
};

/** Emits CommonJS, which starts faster: Node skips module linking and builtin export tables. */
function bundle(name, entry, groups = []) {
  return build({
    root,
    configFile: false,
    logLevel: 'error',
    plugins: [htmlReport(), withoutColourDetection, lazyTables, lazyLibzstd],
    json: { stringify: true, namedExports: false },
    ssr: { noExternal: true },
    build: {
      ssr: true,
      target: 'node26',
      outDir: output,
      emptyOutDir: false,
      license: { fileName: `${name}-licenses.md` },
      rolldownOptions: {
        input: { [name]: entry },
        // These names must differ from every relative import in the source.
        external: ['./cli-table3.js', './libzstd-wasm.js'],
        makeAbsoluteExternalsRelative: false,
        output: {
          format: 'cjs',
          // The source is written as ES modules, which are always strict.
          strict: true,
          entryFileNames: '[name].js',
          chunkFileNames: `${name}-[name].js`,
          codeSplitting: { groups },
          minify: MINIFY,
        },
      },
    },
  });
}

await bundle(
  'main',
  source('cli/run'),
  chunks({
    main: MAIN,
    run: INSPECT,
    pool: POOL,
    text: TEXT,
    nodes: NODES,
    copies: COPIES,
    overruns: OVERRUNS,
    comparing: COMPARE,
    diagnosis: DIAGNOSIS_TEXT,
  }),
);
await bundle('cli-table3', createRequire(import.meta.url).resolve('cli-table3'));
// Packaging reads the licences of all CLI dependencies from main-licenses.md.
const tableLicenses = `${output}/cli-table3-licenses.md`;
appendFileSync(`${output}/main-licenses.md`, readFileSync(tableLicenses));
rmSync(tableLicenses);
const libzstd = new URL('zstd.wasm', import.meta.resolve('@bokuweb/zstd-wasm'));
writeFileSync(
  `${output}/libzstd-wasm.js`,
  `module.exports = '${readFileSync(libzstd, 'base64')}';\n`,
);
const libzstdLicense = readFileSync(`${root}scripts/libzstd-license.md`, 'utf8');
appendFileSync(`${output}/main-licenses.md`, `\n${libzstdLicense}`);
await bundle('worker', source('worker'), chunks({ worker: JOB }));
writeFileSync(`${output}/package.json`, '{ "type": "commonjs" }\n');
