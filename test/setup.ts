// Runs before every test file. Its imports are evaluated once per process.
import fc from 'fast-check';
import './helpers/records/equal-bytes.js';

fc.configureGlobal({ seed: Number(process.env['PROPERTY_SEED'] ?? 1) });
