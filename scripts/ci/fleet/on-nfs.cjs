// Makes every file system look like NFS to malachi.
const fs = require('node:fs');

const NFS = 0x6969;
const { statfsSync } = fs;
fs.statfsSync = (path, options) => Object.assign(statfsSync(path, options), { type: NFS });
