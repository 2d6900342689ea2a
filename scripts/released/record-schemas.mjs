// node scripts/released/record-schemas.mjs CHECKOUT COMMIT: records the JSON schemas that the release in CHECKOUT changed.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { recordIfNew } from './store.mjs';

const [checkout, commit] = process.argv.slice(2);
for (const name of readdirSync(join(checkout, 'schemas')))
  recordIfNew(join(checkout, 'schemas', name), commit, (release) => `${release}/schemas/${name}`);
