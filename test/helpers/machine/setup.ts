// Separate from test/setup.ts, which the mutation tests bundle without these CommonJS files.
import { createRequire } from 'node:module';

createRequire(import.meta.url)('./inherit.cjs');
