/* What counts toward the exit code of `report`, and of `explain` for a segment. */
import { exitCodeOf, type Weights } from '../../basics/weights.js';
import { DIAGNOSIS_WEIGHTS } from '../diagnose/diagnosis-exit.js';
import type { Report } from './report.js';

export const REPORT_WEIGHTS: Weights<Report> = {
  diagnosis: (diagnosis) => exitCodeOf(diagnosis, DIAGNOSIS_WEIGHTS),

  origin: 'informs',
  unmapped: 'informs',
  segments: 'informs',
};
