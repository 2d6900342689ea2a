export interface Run {
  readonly prepare: (cwd: string) => void;
  readonly plan?: readonly string[];
  readonly apply: readonly string[];
  readonly undo: readonly string[];
}
type RunName =
  | 'byte-ranges'
  | 'donor-plan'
  | 'expired-copies'
  | 'empty-seal'
  | 'fenced-followers'
  | 'local-repair'
  | 'local-settle'
  | 'old-copy'
  | 'raft-rebuild'
  | 'raft-salvage'
  | 'raft-rename'
  | 'remote-settle';
export const RUNS: Readonly<Record<RunName, Run>>;
export function mockHosts(directory: string, argv: readonly string[]): string;
