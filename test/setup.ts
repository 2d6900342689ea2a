// Run for every test file. What it imports runs once for all that share a process.
import fc from 'fast-check';
import './helpers/records/equal-bytes.js';

fc.configureGlobal({ seed: Number(process.env['PROPERTY_SEED'] ?? 1) });
