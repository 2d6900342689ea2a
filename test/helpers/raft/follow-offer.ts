/* An operator who runs the last command that each output prints. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { pathsBelow, remove, unpackVolumes } from './real-volumes.js';
import { intactVolumes } from './rebuild.js';

export const SALVAGE = '--salvage-raft';

/** Each case of `fixtures/golden-raft` or of `DAMAGE`, with the option that `diagnose` must offer. */
export const OFFERS = [
  ['single-wal', SALVAGE],
  ['single-segment', SALVAGE],
  ['single-lockouts', SALVAGE],
  ['single-ra', SALVAGE],
  ['single-names-lost-restarted', SALVAGE],
  ['lagging-survivor', SALVAGE],
  ['hot-backup-unlisted', SALVAGE],
  ['no-raft-split-merged', SALVAGE],
  ['no ring', SALVAGE],
  ['no metadata member', SALVAGE],
  ['hot-backup-uncertain', '--rebuild-raft'],
  ['raft-replaced', '--rebuild-raft'],
] as const;

const DAMAGE: Readonly<Record<string, (root: string) => void>> = {
  'no ring': (root) =>
    pathsBelow(root, /\/log$/).forEach((log) =>
      writeFileSync(join(log, 'malachi.cluster'), 'cluster=malachi_log\n'),
    ),
  'no metadata member': (root) => pathsBelow(root, /MALACH\w+$/).forEach(remove),
};

/** Creates `v` in `cwd`. */
export function damagedVolumes(name: string, cwd: string): string {
  const damage = DAMAGE[name];
  if (!damage) return unpackVolumes(name, cwd);
  const root = join(cwd, 'v');
  cpSync(intactVolumes('short'), root, { recursive: true });
  damage(root);
  return root;
}

export function passwordHashes(root: string): string[] {
  return pathsBelow(root, /\.(segment|wal)$/).flatMap(
    (path) => readFileSync(path, 'latin1').match(/(?<=stub\$)[\dA-F]{16}/g) ?? [],
  );
}

export type Run = (words: string[]) => { status: number; stdout: string; stderr: string };

/** Diagnoses, plans and applies. Returns the three outputs. */
export function followOffer(run: Run, targets: readonly string[], flag: string): string[] {
  const lastCommand = (text: string): string[] =>
    String(text.match(/(?<=^ +malachi ).*$/gm)?.at(-1)).split(' ');
  const diagnosis = run(['diagnose', ...targets]);
  const offer = lastCommand(diagnosis.stdout);
  expect(offer).toEqual(['diagnose', ...targets, '--plan-out', 'plan.json', flag]);
  expect(/^DATA LOSS: .*plan a salvage/m.test(diagnosis.stdout)).toBe(flag === SALVAGE);
  const planning = run(offer);
  expect(planning.status, planning.stderr).toBe(1);
  const applying = run(lastCommand(planning.stdout));
  expect(applying.status, applying.stdout + applying.stderr).toBe(0);
  expect(applying.stdout).toContain('Healthy');
  return [diagnosis, planning, applying].map(({ stdout, stderr }) => stdout + stderr);
}
