// Runs before every test file. Its imports are evaluated once per process.
import { createRequire } from 'node:module';
import fc from 'fast-check';
import './helpers/records/equal-bytes.js';

createRequire(import.meta.url)('./helpers/machine/inherit.cjs');

fc.configureGlobal({ seed: Number(process.env['PROPERTY_SEED'] ?? 1) });
