export interface Run {
  readonly prepare: (cwd: string) => void;
  readonly plan: readonly string[];
  readonly apply: readonly string[];
  readonly undo: readonly string[];
}
export const RUNS: Readonly<Record<string, Run>>;
export function mockHosts(directory: string, argv: readonly string[]): string;
