// Runs before every test file. Its imports are evaluated once per process.
import * as fc from 'fast-check';
import './helpers/records/equal-bytes.js';
import { FIRST_SEED } from './helpers/seeds.js';

fc.configureGlobal({ seed: FIRST_SEED });
