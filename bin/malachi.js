#!/usr/bin/env node
'use strict';

// Old versions of Node must reach the check below, and some do not know the prefix "node:".
const BUNDLE = require('path').join(__dirname, '../dist/bundle/main.js');

if (parseInt(process.versions.node, 10) < 26) {
  process.stderr.write(
    `malachi: Node 26 or newer is required, but ${process.execPath} is version ${process.versions.node}. Install a newer Node, and put it first on PATH.\n`,
  );
  // A crash would exit with 1, which scripts take for findings.
  process.exitCode = 3;
} else if (require('node:fs').existsSync(BUNDLE)) {
  require(BUNDLE)
    .run(process.argv.slice(2))
    .then((code) => {
      process.exitCode = code;
    });
} else {
  // An installation skips the build with ignore-scripts=true, and a global one also with npm 12.
  process.stderr.write(
    `malachi: ${BUNDLE} has not been built. Run "npm run build" in the checkout.\n`,
  );
  process.exitCode = 3;
}
