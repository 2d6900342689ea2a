// The tests start the CLI thousands of times, and a short command spends much of its time compiling the bundle.
// A test run therefore compiles the bundle once, and its processes load the bytecode. Node 22 has NODE_COMPILE_CACHE
// for this, but Node 20 does not. The `packages` and `deploy` stages run the program without the cache.
const { existsSync, readFileSync, readdirSync, statSync, writeFileSync } = require('node:fs');
const Module = require('node:module');
const { basename, dirname, join } = require('node:path');
const { Script } = require('node:vm');

const BUNDLE = join(__dirname, '../../../dist/bundle');

/** V8 compares only the length of the source, so the name must change with each build. */
function cachePath(directory, filename) {
  return join(directory, `${basename(filename)}.${statSync(filename).mtimeMs}`);
}

function compile(filename, cachedData) {
  return new Script(Module.wrap(readFileSync(filename, 'utf8')), { filename, cachedData });
}

function writeCodeCache(directory) {
  const { setFlagsFromString } = require('node:v8');
  const names = existsSync(BUNDLE) ? readdirSync(BUNDLE) : [];
  for (const name of names.filter((one) => one.endsWith('.js'))) {
    const filename = join(BUNDLE, name);
    // Compile every function now. V8 accepts the cache only if it was saved under the default flags.
    setFlagsFromString('--no-lazy');
    const script = compile(filename);
    setFlagsFromString('--lazy');
    writeFileSync(cachePath(directory, filename), script.createCachedData());
  }
}

function useCodeCache(directory) {
  const load = require.extensions['.js'];
  require.extensions['.js'] = (module, filename) => {
    const path = dirname(filename) === BUNDLE && cachePath(directory, filename);
    if (!path || !existsSync(path)) return load(module, filename);
    const run = compile(filename, readFileSync(path)).runInThisContext();
    run.call(
      module.exports,
      module.exports,
      Module.createRequire(filename),
      module,
      filename,
      BUNDLE,
    );
  };
}

module.exports = { useCodeCache };
if (require.main === module) writeCodeCache(process.argv[2]);
