// node scripts/released/record-schemas.mjs CHECKOUT COMMIT: records the JSON schemas of the release in CHECKOUT.
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../source.mjs';

const [checkout, commit] = process.argv.slice(2);
cpSync(join(checkout, 'schemas'), join(root, 'fixtures/released', commit, 'schemas'), {
  recursive: true,
});
