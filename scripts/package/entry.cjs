// Entry point of the standalone executable and its worker threads. Loads the bundle's files on
// demand from the embedded assets.
'use strict';
const { getAsset } = require('node:sea');
const { compileFunction } = require('node:vm');
const { isMainThread } = require('node:worker_threads');

const parameters = ['exports', 'require', 'module', '__filename', '__dirname'];
const modules = new Map();

function load(name) {
  const known = modules.get(name);
  if (known) return known.exports;
  const module = { exports: {} };
  modules.set(name, module);
  // A virtual path for stack traces.
  const filename = `/malachi/${name}`;
  const run = compileFunction(getAsset(name, 'utf8'), parameters, { filename });
  run(module.exports, requireInside, module, filename, '/malachi/dist/bundle');
  return module.exports;
}

/** Resolves relative imports from the embedded bundle. All other imports are Node built-ins. */
function requireInside(request) {
  return request.startsWith('./') ? load(`dist/bundle/${request.slice(2)}`) : require(request);
}

if (isMainThread) {
  load('dist/bundle/main.js')
    .run(process.argv.slice(2))
    .then((code) => {
      process.exitCode = code;
    });
} else {
  load('dist/bundle/worker.js');
}
