import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { framesOf } from '../../helpers/clusters/log-files.js';
import { jsonText, NODES, sealedJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { sealedRoot } from '../../helpers/operations/scrubbing.js';

const FRAME = framesOf(0, 1).length;

test('with --quarantine, ignores changes by repair, settle and apply but reports other changes', () => {
  const place = tempDirectory();
  const files = NODES.map((_, n) => {
    const root = join(place, `n${n + 1}`);
    mkdirSync(root);
    return sealedRoot(root, 1);
  });
  const metadata = join(place, 'metadata.json');
  const sealed = sealedJson(0, { length: 10, byte_size: 10 * FRAME });
  writeFileSync(metadata, jsonText({ topics: [topicJson('events', [sealed])] }));
  const nodes = NODES.flatMap((node, n) => ['--node', `${node}=${join(place, `n${n + 1}`)}`]);
  const quarantine = join(place, 'quarantine');
  // Without metadata, scrub cannot know where the last segment of a range ends.
  const scrub = (name: string, ...options: string[]): unknown[] => {
    const state = join(place, `${name}.state`);
    const { stdout } = malachi(['scrub', '--json', ...nodes, '--state', state, ...options]);
    return parseResult<{ findings: { path: string; kind: string }[] }>(stdout).findings;
  };
  const scrubBoth = (): unknown[][] => [
    scrub('bare'),
    scrub('knowing', '--quarantine', quarantine),
  ];
  const work = (command: string, ...options: string[]): void => {
    const how = ['--apply', '--yes', '--quarantine', quarantine];
    const given = [...nodes, '--metadata', metadata, ...options];
    const { status, stderr } = malachi([
      command,
      ...(command === 'restore' ? options : given),
      ...how,
    ]);
    expect([command, status, stderr]).toEqual([command, 0, expect.any(String)]);
  };
  const [first = '', second = ''] = files[0] ?? [];

  // Make the replica diverge without changing its size.
  writeFileSync(first, framesOf(0, 5, 'other'));
  expect(scrubBoth()).toEqual([[], []]);
  work('repair', '--prefer', NODES[1] ?? '');
  const changed = [expect.objectContaining({ path: first, kind: 'changed' })];
  expect(scrubBoth()).toEqual([changed, []]);
  // Accepting the directory accepts every file in the copy.
  expect(scrub('bare', '--accept', dirname(first))).toEqual([]);

  appendFileSync(second, framesOf(10, 12));
  expect(scrubBoth()).toEqual([[], []]);
  work('settle');
  const cut = [expect.objectContaining({ path: second, kind: 'changed' })];
  expect(scrubBoth()).toEqual([cut, []]);

  writeFileSync(first, framesOf(0, 5, 'third'));
  expect(scrubBoth()[1]).toEqual(changed);

  writeFileSync(first, framesOf(0, 5, 'other'));
  expect(scrub('planned')).toEqual([]);
  const plan = join(place, 'plan.json');
  const choice = ['--prefer', `${basename(dirname(first))}=${NODES[1] ?? ''}`, '--plan-out', plan];
  const diagnosed = malachi(['diagnose', ...nodes, '--metadata', metadata, ...choice]);
  expect(diagnosed.status, diagnosed.stderr).toBe(1);
  const backups = ['--quarantine', join(place, 'plan-quarantine')];
  const applied = malachi(['apply', plan, '--apply', '--yes', ...backups]);
  expect(applied.status, applied.stderr).toBe(0);
  expect(scrub('planned', ...backups)).toEqual([]);
});
