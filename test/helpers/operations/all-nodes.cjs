// Preload with --require. Like the preload of `Site`, but every process of the test stays visible.
const fs = require('node:fs');

const { readdirSync } = fs;
require('../gate/preload.cjs');
fs.readdirSync = readdirSync;
require('node:module').syncBuiltinESMExports();
