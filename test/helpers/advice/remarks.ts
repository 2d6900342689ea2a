import type { Diagnosis } from '../../../src/operations/diagnose/diagnosis.js';
import { remarksOf } from '../../../src/output/diagnosis/remarks.js';

export function remarkTexts(diagnosis: Diagnosis): string[] {
  return remarksOf(diagnosis).map(({ text }) => text);
}
