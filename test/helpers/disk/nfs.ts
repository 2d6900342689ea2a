import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tempDirectory } from './temp.js';

/** Returns the variables with which a new process, and its children, see every path on NFS. */
export function onNfs(): { readonly NODE_OPTIONS: string } {
  const preload = join(tempDirectory(), 'nfs.cjs');
  writeFileSync(
    preload,
    `const fs = require('node:fs'), { statfsSync } = fs;
    fs.statfsSync = (...args) => Object.assign(statfsSync(...args), { type: 0x6969 });
    require('node:module').syncBuiltinESMExports();`,
  );
  return { NODE_OPTIONS: `--require ${JSON.stringify(preload)}` };
}
