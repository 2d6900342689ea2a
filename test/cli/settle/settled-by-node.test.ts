import { cpSync, existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

/** Two copies with an overrun: one has extra records, the other a torn tail. */
const OVERRUN_COPIES = ['n3/orders-r0-s1', 'n1/orders-r0-s3'];

/** Copies the incident fixture and adds the server's empty SETTLED marker to both copies. */
function settledByNode(): { readonly root: string; readonly given: string[] } {
  const root = tempDirectory();
  cpSync(join(fixtures, 'incident'), root, { recursive: true });
  for (const copy of OVERRUN_COPIES) writeFileSync(join(root, copy, 'SETTLED'), '');
  const nodes = [1, 2, 3].flatMap((n) => ['--node', `malachi@n${n}=${join(root, `n${n}`)}`]);
  return { root, given: [...nodes, '--metadata', join(root, 'metadata.json')] };
}

interface JsonResult {
  actions?: unknown[];
  confirmed?: { replica: string; segment: string }[];
  results?: { segment: string; outcome: string }[];
  segments?: { segment: string; copies: { replica: string; outcome: string }[] }[];
}

function runJson(...args: string[]): JsonResult {
  return JSON.parse(malachi([...args, '--json']).stdout) as JsonResult;
}

const CONFIRMED = [
  { replica: 'malachi@n3', segment: 'orders-r0-s1' },
  { replica: 'malachi@n1', segment: 'orders-r0-s3' },
];

describe('a SETTLED marker written by the server', () => {
  test('is trusted by plan-overrun, from log directories and inventories', () => {
    const { root, given } = settledByNode();
    expect(runJson('plan-overrun', ...given)).toMatchObject({ actions: [], confirmed: CONFIRMED });
    for (const records of [[], ['--records']]) {
      const documents = [1, 2, 3].flatMap((n) => {
        const path = join(root, `n${n}.json`);
        const node = `malachi@n${n}=${join(root, `n${n}`)}`;
        writeFileSync(path, malachi(['inventory', '--node', node, ...records]).stdout);
        return ['--inventory', path];
      });
      const planned = runJson('plan-overrun', ...documents, ...given.slice(-2));
      expect(planned).toMatchObject({ actions: [], confirmed: CONFIRMED });
    }
  });

  test('makes repair treat the copy as intact', () => {
    const { given } = settledByNode();
    const [segment] = runJson('repair', ...given, '--segment', 'orders-r0-s1').segments ?? [];
    expect(segment?.copies.map(({ outcome }) => outcome)).toEqual(['whole', 'whole', 'whole']);
  });

  test('makes settle skip the copy unless --drop-rot is given', () => {
    const { root, given } = settledByNode();
    const settle = ['settle', ...given, '--all', '--apply', '--quarantine', join(root, 'kept')];
    expect(runJson(...settle).results).toEqual([]);
    const outcomes = runJson(...settle, '--drop-rot').results?.map(({ outcome }) => outcome);
    expect(outcomes).toEqual(['trimmed', 'fenced']);
    for (const copy of OVERRUN_COPIES)
      expect(existsSync(join(root, copy, 'SETTLED')), copy).toBe(false);
    expect(runJson(...settle, '--drop-rot').results).toEqual([]);
  });

  test('does not make diagnose repeat the settle step forever', () => {
    const { root, given } = settledByNode();
    const { stdout } = malachi(['diagnose', ...given, '--steps']);
    const step = /malachi (settle .*--apply)/.exec(stdout)?.[1] ?? '';
    expect(step).toContain('--drop-rot');
    malachi([...step.split(' '), '--quarantine', join(root, 'kept')]);
    expect(malachi(['diagnose', ...given, '--steps']).stdout).not.toContain('malachi settle');
    expect(readdirSync(join(root, 'kept'))).toHaveLength(2);
  });
});
