/* Volumes with all their Raft groups, as the real `ra` wrote them. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { malachi } from '../cli/cli.js';
import { schemaViolations } from '../cli/schema.js';
import { tempDirectory } from '../disk/temp.js';

export const fixturePath = (path: string): string =>
  fileURLToPath(new URL(`../../../fixtures/${path}`, import.meta.url));

export interface ShownStep {
  readonly kind: string;
  readonly what: string;
  readonly host: string | null;
  readonly nodes: readonly string[];
  readonly commands: readonly string[];
  readonly raft_action?: string;
  readonly choices?: readonly { readonly when: string; readonly commands: readonly string[] }[];
}

export interface ShownDiagnosis {
  readonly start_order: string;
  readonly raft_nodes: readonly { readonly node: string; readonly state: string }[];
  readonly steps: readonly ShownStep[];
  readonly summary: { readonly is_healthy: boolean };
  readonly errors: readonly { readonly path: string; readonly message: string }[];
}

/** Unpacks a case of `fixtures/golden-raft`, or `boot/NAME` of `fixtures/raft-boot`, into `v`. */
export function unpackVolumes(name: string, cwd: string): string {
  const [, bootCase] = name.split('/');
  const archive = fixturePath(bootCase ? 'raft-boot' : `golden-raft/${name}`);
  const selection = bootCase ? ['--strip-components=2', `./${bootCase}`] : [];
  const root = join(cwd, 'v');
  mkdirSync(root);
  execFileSync('tar', [
    '-xzf',
    `${archive}/volumes.tar.gz`,
    '--no-same-owner',
    '-C',
    root,
    ...selection,
  ]);
  return root;
}

/** The paths below a directory that match a pattern, sorted. */
export function pathsBelow(root: string, pattern: RegExp): string[] {
  return readdirSync(root, { recursive: true, encoding: 'utf8' })
    .filter((path) => pattern.test(path))
    .sort()
    .map((path) => join(root, path));
}

export const nodeDirectories = (root: string): string[] => pathsBelow(root, /\bra\/[^/]+@[^/]+$/);

/** A temporary copy of a case. Commands run in its parent directory. */
export function realVolumes(name: string) {
  const cwd = tempDirectory();
  const root = unpackVolumes(name, cwd);
  const run = (line: string) => malachi(line.replace(/^malachi /, '').split(' '), { cwd });
  return {
    cwd,
    root,
    run,
    /** The first path that matches. */
    find: (pattern: RegExp): string => {
      const [path] = pathsBelow(root, pattern);
      if (path === undefined) throw new Error(`nothing matches ${pattern} in ${name}`);
      return path;
    },
    shown: (path: string): string => relative(cwd, path),
    page: (args = 'v'): string => run(`diagnose ${args}`).stdout.replace(/\s+/g, ' '),
    diagnose: (args = 'v'): ShownDiagnosis => {
      const { stdout, status } = run(`diagnose ${args} --json`);
      expect(schemaViolations(stdout)).toEqual([]);
      const diagnosis = JSON.parse(stdout) as ShownDiagnosis;
      expect(status).toBe(diagnosis.summary.is_healthy ? 0 : 1);
      expect(diagnosis.steps.length === 0).toBe(diagnosis.summary.is_healthy);
      return diagnosis;
    },
    /** Runs the commands of steps or choices, except diagnoses. */
    follow: (steps: readonly Pick<ShownStep, 'commands'>[]): void => {
      for (const line of steps.flatMap(({ commands }) => commands)) {
        if (!line.startsWith('malachi ')) execFileSync('sh', ['-c', line], { cwd });
        else if (!line.startsWith('malachi diagnose')) expect(run(line).status).toBeLessThan(2);
      }
    },
  };
}

export const [N1, N2, N3] = ['malachi@n1', 'malachi@n2', 'malachi@n3'];
export const startsOf = ({ steps }: ShownDiagnosis) =>
  steps.filter(({ kind }) => kind === 'start').map(({ nodes }) => nodes);
export const actionsOf = ({ steps }: ShownDiagnosis) =>
  steps.map((step) => step.raft_action ?? step.kind);
export const remove = (path: string) => rmSync(path, { recursive: true });
