import { readFileSync } from 'node:fs';
import { Chalk } from 'chalk';
import { expect, test } from 'vitest';
import { readSnapshot } from '../../../src/control-plane/snapshot.js';
import type { OverrunPlanResult } from '../../../src/engine/overruns/plan-overrun.js';
import { renderOverrunPlan } from '../../../src/output/pages/plan-overrun.js';
import { planBySize } from '../../../src/policy/overruns/overrun-plan.js';
import { clusterCopies, metadataPath } from '../../helpers/clusters/cluster.js';

const style = { chalk: new Chalk({ level: 0 }), columns: 80 };

const call = { name: 'plan-overrun', options: [{ flag: '--node', value: "o'neil@n1=/x" }] };

const nothing: OverrunPlanResult = {
  batchSize: 64,
  after: null,
  actions: [],
  nextAfter: null,
  isLast: false,
  measured: 0,
  unsettled: 0,
  remaining: 0,
  short: [],
  confirmed: [],
  skipped: [],
  skippedByReason: {},
  skippedOverruns: 0,
  orphanedFences: [],
  unreached: [],
  errors: [],
};

test('fits the golden cluster in 80 columns', () => {
  const text = readFileSync(metadataPath, 'utf8');
  const options = { replicationFactor: null, partial: false, failed: new Set<string>() };
  const plan = planBySize(readSnapshot([{ name: 'm', text }]), clusterCopies(), {
    ...options,
    batchSize: 64,
    after: null,
  });
  const lines = renderOverrunPlan({ ...plan, errors: [] }, { call, style }).split('\n');
  const prose = lines.filter((line) => !line.startsWith('  malachi '));
  expect(Math.max(...prose.map((line) => line.length))).toBeLessThanOrEqual(80);
  expect(lines.join(' ')).toMatch(
    /^\d+ copies compared .*: 68 overrun.* This batch has 64 of 68 overruns/,
  );
  const row =
    /^events-r0-s0\/n2\n +overrun +9007199254740995 +9007199254741003 +(\d+) +(\d+) +unknown$/m.exec(
      lines.join('\n').replaceAll(',', ''),
    );
  expect(Number(row?.[2]) - Number(row?.[1])).toBe(300);
  expect(lines.join('\n')).toMatch(/^Z-r1-s6\/malachi@n1 +orphaned fence$/m);
  expect(lines.join(' ')).toMatch(
    /Before you start a stopped node, run malachi diagnose on all volumes with --plan-out/,
  );
});

test('shell-quotes the next cursor', () => {
  const action = {
    replica: "o'neil@n1",
    segment: 'events-r0-s1',
    startOffset: 0n,
    endOffset: 1n,
    recordedBytes: 1n,
    storedBytes: 2n,
    surplusBytes: 1n,
  };
  const nextAfter = "events-r0-s1/o'neil@n1";
  const plan = {
    ...nothing,
    measured: 2,
    unsettled: 2,
    remaining: 1,
    actions: [action],
    nextAfter,
  };
  expect(renderOverrunPlan(plan, { call, style })).toContain(
    "\nUse --no-wrap --after 'events-r0-s1/o'\\''neil@n1' for the next batch.\n",
  );
  expect(renderOverrunPlan(plan, { call, style })).toContain(
    "To settle the overrun copies, first as a dry run:\n  malachi settle --node 'o'\\''neil@n1=/x'\n",
  );
});

test('shows the offsets of each action, and the cursor under the table', () => {
  const action = {
    replica: 'malachi@n1',
    segment: 'events-r0-s1',
    startOffset: 1200n,
    endOffset: 1500n,
    recordedBytes: 30_000n,
    storedBytes: 30_100n,
    surplusBytes: 100n,
    afterSeal: 'records',
  };
  const plan = { ...nothing, measured: 2, actions: [action], nextAfter: 'events-r0-s1/malachi@n1' };
  const only = renderOverrunPlan({ ...plan, unsettled: 1 }, { call, style });
  expect(only.split('\n').slice(2, 7)).toEqual([
    '                                  SEAL AT ---  BYTES --------',
    'COPY                     STATE    START   END  SEALED  STORED  AFTER SEAL',
    'events-r0-s1/malachi@n1  overrun   1200  1500  30,000  30,100  records',
    'START and END are offsets; END is exclusive.',
    'AFTER SEAL is from a sample. A dry run of settle reads every record.',
  ]);
  expect(only).not.toContain('--after');

  const first = renderOverrunPlan({ ...plan, unsettled: 2, remaining: 1 }, { call, style });
  expect(first.split('\n').slice(7)).toEqual([
    'This batch has 1 of 2 overruns.',
    'Use --no-wrap --after events-r0-s1/malachi@n1 for the next batch.',
    '',
    'To settle the overrun copies, first as a dry run:',
    "  malachi settle --node 'o'\\''neil@n1=/x'",
    '',
  ]);

  const last = { ...plan, unsettled: 2, remaining: 1, isLast: true };
  expect(renderOverrunPlan(last, { call, style })).toContain(
    '\nThis batch has 1 of 2 overruns. This is the last batch.\n\n',
  );
});

test('shows the fault of a batch file instead of a size of 0, and explains logical sizes', () => {
  const copy = { replica: 'n1', recordedBytes: 1774n, storedBytes: 0n };
  const short = [
    { ...copy, segment: 'a-r0-s0' },
    { ...copy, segment: 'a-r0-s1', storedBytes: 493n, fileBytes: 4096n },
    { ...copy, segment: 'a-r0-s2', fileBytes: 1832n, fileFault: 'rot' },
    { ...copy, segment: 'a-r0-s3', fileBytes: 1900n, fileFault: 'torn' },
    { ...copy, segment: 'a-r0-s4', fileBytes: 1700n, fileFault: 'bad_index' },
  ] as const;
  const text = renderOverrunPlan({ ...nothing, measured: 5, short }, { call, style });
  expect(text.match(/^(COPY|a-r0).*/gm)).toEqual([
    'COPY        STATE      SEALED  STORED  FILES',
    'a-r0-s0/n1  short       1,774       0      0',
    'a-r0-s1/n1  short       1,774     493  4,096',
    'a-r0-s2/n1  corrupt     1,774       ?  1,832',
    'a-r0-s3/n1  torn        1,774       ?  1,900',
    'a-r0-s4/n1  bad index   1,774       ?  1,700',
  ]);
  expect(text.replaceAll('\n', ' ')).toMatch(
    /: 2 short, 1 corrupt, 1 torn and 1 bad index\..* are logical sizes: .* counts that file as 0 bytes/,
  );
});

test('summarizes an empty plan, including paths that could not be measured', () => {
  expect(renderOverrunPlan({ ...nothing, measured: 3 }, { call, style })).toBe(
    '3 copies compared with the sealed size: none overrun.\n\nThe copies were checked by size only.\nTo verify ' +
      "the records and plan any repair:\n  malachi diagnose --node 'o'\\''neil@n1=/x' --plan-out plan.json\n",
  );
  const problem = { path: '/x', code: 'EACCES', message: 'no', exitCode: 3 } as const;
  expect(renderOverrunPlan({ ...nothing, errors: [problem] }, { call, style })).toBe(
    '0 copies compared with the sealed size; 1 path could not be measured.\n\nBefore you start a stopped node, ' +
      "check for remaining problems:\n  malachi diagnose --node 'o'\\''neil@n1=/x' --plan-out plan.json\n",
  );
});

test('counts the skips by reason, except for active segments', () => {
  const skipped = (['active', 'failed', 'active'] as const).map((reason, at) => ({
    segment: `a-r0-s${at}`,
    replica: reason === 'failed' ? 'n1' : null,
    reason,
  }));
  const skippedByReason = { active: 2, failed: 1 };
  const text = renderOverrunPlan({ ...nothing, skipped, skippedByReason }, { call, style });
  expect(text.match(/^Skipped.*/gm)).toEqual([
    'Skipped 1 copy that --failed excludes (failed). Affected: a-r0-s1.',
  ]);
});

test('lists 20 short copies, counts the rest, and advises diagnose once', () => {
  const short = Array.from({ length: 200_001 }, (_, at) => ({
    segment: `a-r0-s${at}`,
    replica: 'n1',
    recordedBytes: 2n,
    storedBytes: 1n,
  }));
  const text = renderOverrunPlan({ ...nothing, short }, { call, style });
  expect(text).toContain('a-r0-s19/');
  expect(text).not.toContain('a-r0-s20/');
  expect(text).toContain('And 199,981 more (200,001 copies in all): see --json.\n');
  expect(text.match(/diagnose|START/g)).toEqual(['diagnose']);
});
