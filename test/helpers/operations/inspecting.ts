import { join } from 'node:path';
import type { Inspection } from '../../../src/operations/inspect/inspect.js';
import { InspectionPage } from '../../../src/output/pages/inspect.js';
import type { Style } from '../../../src/output/style.js';
import { malachi, parseResult } from '../cli/cli.js';
import { goldenRoot } from '../clusters/golden.js';

export interface InspectOutput {
  schema: string;
  files: (Record<string, unknown> & { path: string; segment: string })[];
  errors: { path: string; code: string; message: string }[];
  summary: Record<string, number>;
}

export const LOG = '00000000000000000000.log';

/** Renders an inspection as text. */
export function renderInspection({ files, ...end }: Inspection, style: Style): string {
  const call = { name: 'inspect', operands: files.map(({ path }) => path) };
  const page = new InspectionPage({ call, style }, () => 'rescued');
  return files.map((file) => page.item(file)).join('') + page.end(end);
}

/** Resolves a path in the golden fixtures. */
export const golden = (name: string): string => join(goldenRoot, name);

/** Runs `inspect --json`. */
export function inspectJson(...args: string[]): { status: number | null; answer: InspectOutput } {
  const { status, stdout } = malachi(['inspect', '--json', ...args]);
  return { status, answer: parseResult<InspectOutput>(stdout) };
}
