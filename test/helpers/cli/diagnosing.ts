import { malachi, parseResult } from './cli.js';

interface Offsets {
  first: bigint | number;
  last: bigint | number;
}

/** The fields of `diagnose --json` that tests use. */
export interface Diagnosis {
  segments: {
    segment: string;
    lost: Offsets[];
    unsure: Offsets[];
    at_risk: Offsets[];
    not_known: (Offsets & { what: string })[];
    copies: { node: string; state: string; need: string; directory: string | null }[];
  }[];
  running: string[];
  lagging: string[];
  filled: (Offsets & { segment: string })[];
  kept: { directory: string; offsets: Offsets[] }[];
  steps: {
    kind: string;
    cause?: string;
    host: string | null;
    commands: string[];
    choices?: { when: string; host: string | null; commands: string[] }[];
    files?: string[];
    fetch?: { from: string; to: string };
    nodes: string[];
    segments: string[];
    after: bigint[];
    what: string;
    loses?: (Offsets & { segment: string; node: string })[];
  }[];
  summary: { is_healthy: boolean };
}

/** The --node options for n1, n2 and n3 in the working directory, named as in the fixtures. */
export const threeNodes = ['n1', 'n2', 'n3'].flatMap((node) => [
  '--node',
  `malachi@${node}=${node}`,
]);

/** Runs `diagnose --json` with metadata.json, on the three nodes by default. */
export function diagnose(cwd: string, options: readonly string[] = threeNodes): Diagnosis {
  const args = ['diagnose', '--json', ...options, '--metadata', 'metadata.json'];
  const { stdout, stderr } = malachi(args, { cwd });
  if (stdout === '') throw new Error(stderr);
  return parseResult<Diagnosis>(stdout);
}
