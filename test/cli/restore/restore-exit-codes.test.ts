import { appendFileSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { settleExitCode } from '../../../src/operations/settle/settle-exit.js';
import type { CopyResult } from '../../../src/operations/settle/copy-result.js';
import type { SettleResult } from '../../../src/operations/settle/settle.js';
import { malachi } from '../../helpers/cli/cli.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempCopy } from '../../helpers/disk/temp.js';

const LOG = 'n3/orders-r0-s1/00000000000000000040.log';

/** Settles the incident fixture. `entry` is the quarantine entry for orders-r0-s1 on n3. */
function settled(): { cluster: string; entry: string; settle: string[] } {
  const cluster = tempCopy(join(fixtures, 'incident'));
  const nodes = ['n1', 'n2', 'n3'].flatMap((n) => ['--node', `malachi@${n}=${join(cluster, n)}`]);
  const quarantine = `${cluster}-quarantine`;
  const inputs = ['--metadata', join(cluster, 'metadata.json'), '--quarantine', quarantine];
  const settle = ['settle', ...inputs, ...nodes, '--apply'];
  malachi(settle);
  const name = readdirSync(quarantine).find((entry) => entry.includes('orders-r0-s1')) ?? '';
  return { cluster, entry: join(quarantine, name), settle };
}

describe('restore', () => {
  test('exits 1 while a restore is pending and 0 once it is applied', () => {
    const { entry } = settled();
    expect(malachi(['restore', entry]).status).toBe(1);
    expect(malachi(['restore', entry, '--apply']).status).toBe(0);
    expect(malachi(['restore', entry]).status).toBe(0);
  });

  test('exits 2 for a missing entry', () => {
    expect(malachi(['restore', '/no/such/entry']).status).toBe(2);
    expect(malachi(['restore']).status).toBe(2);
  });

  test('exits 3 for an unreadable manifest', () => {
    const { cluster } = settled();
    const entry = join(cluster, 'entry');
    mkdirSync(join(entry, 'manifest.json'), { recursive: true });
    expect(malachi(['restore', entry]).status).toBe(3);
  });

  test('exits 4 if the copy changed after it was truncated', () => {
    const { cluster, entry } = settled();
    appendFileSync(join(cluster, LOG), 'more');
    expect(malachi(['restore', entry, '--apply']).status).toBe(4);
  });
});

describe('settle', () => {
  test('exits 3 for an unreadable format marker', () => {
    const cluster = tempCopy(join(fixtures, 'incident'));
    mkdirSync(join(cluster, 'odd', 'malachi.format'), { recursive: true });
    const nodes = ['--node', `malachi@n1=${join(cluster, 'odd')}`];
    const inputs = ['--metadata', join(cluster, 'metadata.json'), '--partial'];
    expect(malachi(['settle', ...inputs, ...nodes]).status).toBe(3);
  });

  const answer = (outcome: CopyResult['outcome']): SettleResult => ({
    applied: true,
    nextAfter: null,
    isLast: true,
    remaining: 0,
    measured: 1,
    waiting: 0,
    errors: [],
    shortCopies: 0,
    orphanedFences: 0,
    skipped: [],
    skippedByReason: {},
    skippedOverruns: 0,
    elsewhere: [],
    unowned: [],
    unreached: [],
    results: [{ ...RESULT, outcome }],
    summary: {} as SettleResult['summary'],
  });

  test.each([
    ['trimmed', 0],
    ['fenced', 0],
    ['confirmed', 0],
    ['short', 1],
    ['damaged', 1],
    ['failed', 3],
    ['refused', 4],
    ['stale', 4],
  ] as const)('maps the outcome %s to exit code %i', (outcome, code) => {
    expect(settleExitCode(answer(outcome))).toBe(code);
  });
});

const RESULT: CopyResult = {
  replica: 'malachi@n1',
  segment: 'events-r0-s1',
  startOffset: 0n,
  endOffset: 1n,
  outcome: 'trimmed',
  heldRecords: 1,
  droppedRecords: 0,
  droppedBytes: 0,
  byteSize: 39,
  changedFiles: 1,
  fenced: true,
  quarantine: null,
  cut: null,
  reason: null,
  error: null,
};
