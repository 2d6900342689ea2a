#!/usr/bin/env node
'use strict';

const BUNDLE = require('node:path').join(__dirname, '../dist/bundle/main.js');

if (require('node:fs').existsSync(BUNDLE)) {
  require(BUNDLE)
    .run(process.argv.slice(2))
    .then((code) => {
      process.exitCode = code;
    });
} else {
  // npm 12 does not run the build in a global installation.
  process.stderr.write(
    `malachi: ${BUNDLE} has not been built. Run "npm ci && npm install --global ." in a checkout.\n`,
  );
  process.exitCode = 3;
}
