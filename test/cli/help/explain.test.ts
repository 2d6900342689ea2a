import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { REPAIR_OUTCOMES } from '../../../src/operations/repair/repair-result.js';
import { COMPARE_VERDICTS } from '../../../src/policy/segment/model/compare-verdict.js';
import { COPY_STATES } from '../../../src/policy/segment/assess/copy-state.js';
import { NEEDS } from '../../../src/policy/segment/model/need.js';
import { STEP_KINDS } from '../../../src/policy/advice/steps/step.js';
import {
  explainedWords,
  explanations,
  findExplanation,
} from '../../../src/output/explanations/index.js';
import { ACTIONS } from '../../../src/output/diagnosis/actions.js';
import { SHOWN_COPY_STATES } from '../../../src/output/diagnosis/copy-states.js';
import { labelOf, outcomeLabel } from '../../../src/output/labels.js';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { schemaViolations } from '../../helpers/cli/schema.js';

const terms = explanations.flatMap((group) => group.terms);
const root = fileURLToPath(new URL('../../../', import.meta.url));

test('lists and explains terms within 80 columns', () => {
  const listed = malachi(['explain']);
  expect(listed.status).toBe(0);
  for (const { term, label } of terms) {
    expect(listed.stdout).toContain(label ? `  ${label} (${term}) ` : `  ${term} `);
  }
  for (const { term, what, node, next } of terms.filter((_, at) => at % 9 === 0)) {
    const { status, stdout } = malachi(['explain', term]);
    expect(status).toBe(0);
    const words = stdout.replace(/\s+/g, ' ');
    for (const text of [what, node ?? '', next ?? ''])
      expect(words).toContain(text.replaceAll('\n', ' '));
    expect(Math.max(...stdout.split('\n').map((line) => line.length))).toBeLessThanOrEqual(80);
  }
  expect(Math.max(...listed.stdout.split('\n').map((line) => line.length))).toBeLessThanOrEqual(80);
});

test('finds a term by several words, in any case, or by an alias', () => {
  for (const args of [['orphaned', 'fence'], ['ORPHANED_FENCES'], ['orphan']]) {
    expect(malachi(['explain', ...args]).stdout).toMatch(/^orphaned fence: /);
  }
});

test.each([
  ['corrupt', 'corrupt (damaged): '],
  ['backup', 'back up (keep): '],
  ['keep', 'back up (keep): '],
  ['truncate', 'truncate: '],
  ['undo', 'undo: '],
])('heads the entry for %s with the standard term', (word, title) => {
  expect(malachi(['explain', word]).stdout.slice(0, title.length)).toBe(title);
});

describe('names that differ between text and JSON', () => {
  const schemas = readdirSync(join(root, 'schemas')).map((name) =>
    readFileSync(join(root, 'schemas', name), 'utf8'),
  );
  const values = new Set(schemas.join().match(/(?<=")[a-z_]+(?=")/g));
  const pairs = [
    ...[...values].flatMap((value) => [
      [labelOf(value), value],
      [outcomeLabel(value, false), value],
    ]),
    ...NEEDS.map((need) => [ACTIONS[need].word, need]),
    ['truncated', 'fenced'],
    ['fenced', 'confirmed'],
    ['size mismatch', 'damaged'],
    ['rot after seal', 'confirmed'],
    ['rot after seal', 'keeps_rot'],
    ['rot after the seal', 'confirmed'],
    ['decide on loss', 'keep'],
    ['unknown', 'outcome_unknown'],
  ].filter(([name, value]) => name !== value);

  test('include the states and the outcomes of a dry run', () => {
    expect(pairs).toContainEqual(['overrun', 'good_after_settle']);
    expect(pairs).toContainEqual(['would truncate', 'trimmed']);
  });

  test.each([...new Map(pairs.map((pair) => [pair.join(), pair])).values()])(
    'explain %s gives the JSON value %s',
    (name, value) => {
      const { status, stdout } = malachi(['explain', name]);
      expect(status).toBe(0);
      // The value is quoted, or is the title of the entry.
      expect(stdout).toMatch(new RegExp(`"${value}"|^${value}: |^.* \\(${value}\\): `));
    },
  );
});

test.each([...SHOWN_COPY_STATES, ...Object.values(ACTIONS)].map(({ word }) => word))(
  'explains the word %s of a table of copies',
  (word) => expect(findExplanation(word)).not.toBeNull(),
);

test('explains how to start nodes whose Raft state was not checked', () => {
  const text = malachi(['explain', 'start']).stdout.replace(/\s+/g, ' ');
  expect(text).toContain('start all nodes together');
  expect(text).toMatch(/SWEEP=report .* wait until they are ready.*_ORPHANED_LOG_DIR=true/);
  expect(text).toMatch(/start none.* --salvage-raft.* keep --metadata.* must be named log/);
});

test('takes no definition from the schema of an input', () => {
  // Only a fixture's specification has `seed`, and it gives `offset` a default.
  expect(malachi(['explain', 'seed']).status).toBe(2);
  expect(malachi(['explain', 'offset']).stdout).not.toContain('Default');
});

test('exits 2 for an unknown term and suggests a close match', () => {
  const near = malachi(['explain', 'quarantin']);
  expect(near).toMatchObject({ status: 2, stdout: '' });
  expect(near.stderr).toBe("malachi: unknown term 'quarantin' (did you mean quarantine?)\n");
  const far = malachi(['explain', 'xylophone']);
  expect(far.status).toBe(2);
  expect(far.stderr).toBe("malachi: unknown term 'xylophone' (malachi explain lists the terms)\n");
});

test('shows the state of each copy of a segment and the recovery steps', () => {
  const cwd = join(root, 'fixtures/incident');
  const inputs = ['n1', 'n2', 'n3'].flatMap((node) => ['--node', `malachi@${node}=${node}`]);
  const args = [...inputs, '--metadata', 'metadata.json'];
  const bad = malachi(['explain', 'orders-r0-s5', ...args], { cwd });
  expect(bad.status).toBe(1);
  expect(bad.stdout.split('\n').slice(0, 11)).toEqual([
    'orders-r0-s5: sealed with 20 records, offsets 145 to 164.',
    'As far as checked, no record is lost.',
    '',
    'COPY        READABLE/SEALED  STATE    TO DO',
    'malachi@n3            13/20  corrupt  repair from malachi@n1',
    'malachi@n1            20/20  good     nothing',
    'malachi@n2            20/20  good     nothing',
    '',
    'corrupt: the copy has records that are corrupt or do not match the metadata.',
    'malachi@n3: 00000000000000000145.log, byte 988: the file ends inside a record;',
    '  6 intact records after it.',
  ]);
  expect(bad.stdout).toContain('--segment orders-r0-s5 --apply\n');
  // The other segments were not checked, so the steps must not start a node.
  for (const { stdout } of [bad, malachi(['explain', 'orders-r0-s7', ...args], { cwd })]) {
    expect(stdout).not.toMatch(/\bstart (malachi@|all nodes)/i);
    expect(stdout).toMatch(/before starting any node.*\n.*\n +malachi diagnose --node /i);
  }
  const good = malachi(['explain', 'orders-r0-s0', ...args], { cwd });
  expect(good.status).toBe(0);
  expect(good.stdout).toContain('\nNothing to do.\n');
  expect(malachi(['explain', 'orders-r0-s6']).stderr).toContain('--cluster FILE or --node');
  const unknown = malachi(['explain', 'nobody-r0-s6', ...args], { cwd });
  expect(unknown).toMatchObject({ status: 2, stdout: '' });
});

test('exits 1 and requests metadata for an intact segment that has none', () => {
  const cwd = join(root, 'fixtures/incident');
  const args = ['explain', 'orders-r0-s0', '--node', 'malachi@n1=n1'];
  const { status, stdout } = malachi(args, { cwd });
  expect(status).toBe(1);
  expect(stdout).toContain('1. Supply the metadata');
  expect(stdout).not.toContain('Nothing to do');
  const json = malachi([...args, '--json'], { cwd }).stdout;
  expect(parseResult<unknown>(json)).toMatchObject({
    schema: 'malachi.diagnose/1',
    summary: { is_healthy: false },
  });
  expect(schemaViolations(json)).toEqual([]);
});

test('prefers the explanation of a command to that of a JSON key with the same name', () => {
  expect(malachi(['explain', 'seal']).stdout).toMatch(/^seal: the control plane /);
  for (const command of ['settle', 'seal_at']) {
    expect(malachi(['explain', command]).stdout).toMatch(/^seal_at: /);
  }
});

test.each([
  ['keep_up', /^With --down: nodes that must stay running/],
  ['path', /^The path of the file or directory\.$/],
  ['absent', /^Replicas that are unavailable .* As a value: There is no sidecar index/],
  ['format', /or batches\. Elsewhere: In a plan: the bytes of malachi\.format/],
])('explains the JSON key %s from its schema', (key, meaning) => {
  const { stdout } = malachi(['explain', key, '--json']);
  expect(parseResult<{ terms: { what: string }[] }>(stdout).terms[0]?.what).toMatch(meaning);
});

test('prints JSON that matches the schema', () => {
  const all = malachi(['explain', '--json']);
  expect(schemaViolations(all.stdout)).toEqual([]);
  expect(JSON.parse(all.stdout)).toMatchObject({
    terms: terms.map(({ term }) => ({ term })),
  });
  const one = malachi(['explain', 'torn', '--json']);
  expect(JSON.parse(one.stdout)).toMatchObject({ terms: [{ term: 'torn' }] });
});

describe('coverage of the terms in the output', () => {
  test('maps every word to exactly one term', () => {
    const words = explainedWords();
    expect(new Set(words.map((word) => word.toLowerCase())).size).toBe(words.length - sharedCase);
    for (const word of words) expect(findExplanation(word)).not.toBeNull();
  });

  test('distinguishes the SEALED marker from the sealed state', () => {
    const found = ['SEALED', 'sealed', 'Sealed'].map((word) => findExplanation(word)?.term);
    expect(found).toEqual(['fenced', 'sealed', 'sealed']);
  });

  /** `SEALED` (the fence marker) and `sealed` (the state) differ only in case. */
  const sharedCase = 1;

  test.each([
    ...['met', 'off', 'not at the seal', 'control mismatch', 'backfill', 'short copy', 'seal_at'],
    ...['latched', 'held', 'salvage', 'rescued file'],
  ])('explains "%s"', (word) => {
    expect(findExplanation(word)).not.toBeNull();
  });

  test('explains under salvage how to use a salvaged file', () => {
    expect(findExplanation('salvage')?.next).toMatch(
      /missing, do not put the output in a log directory/,
    );
    for (const word of ['rot', 'torn'])
      expect(findExplanation(word)?.next).toContain('see salvage');
  });

  test('explains every key and enum value of the JSON schemas', () => {
    const words = new Set<string>();
    const collect = (value: unknown): void => {
      if (typeof value !== 'object' || value === null) return;
      if ('enum' in value && Array.isArray(value.enum)) {
        for (const word of value.enum) if (typeof word === 'string') words.add(word);
      }
      // Skip the schema of a property that is itself named "properties".
      const { properties } = value as { properties?: Readonly<Record<string, unknown>> };
      if (properties && !('type' in properties && typeof properties['type'] === 'string')) {
        for (const key of Object.keys(properties)) words.add(key);
      }
      for (const held of Object.values(value)) collect(held);
    };
    // These schemas describe inputs and backups, not output.
    const given = ['case', 'cluster', 'fixture-spec', 'snapshot', 'quarantine', 'raft-backup'].map(
      (name) => `${name}.schema.json`,
    );
    const names = readdirSync(join(root, 'schemas')).filter((name) => !given.includes(name));
    for (const name of names) {
      collect(JSON.parse(readFileSync(join(root, 'schemas', name), 'utf8')));
    }
    for (const word of ['discard_tail', 'valid_bytes', 'is_healthy']) expect(words).toContain(word);
    expect([...words].filter((word) => !findExplanation(word))).toEqual([]);
  });

  test('explains every state, need, step kind, verdict and repair outcome', () => {
    const words = [
      ...COPY_STATES,
      ...NEEDS,
      ...STEP_KINDS,
      ...COMPARE_VERDICTS,
      ...REPAIR_OUTCOMES,
    ];
    expect(words.filter((word) => !findExplanation(word))).toEqual([]);
  });

  test('explains every error code in the source', () => {
    const source = join(root, 'src');
    const files = readdirSync(source, { recursive: true, encoding: 'utf8' });
    const codes = new Set<string>();
    for (const file of files.filter((name) => name.endsWith('.ts'))) {
      const text = readFileSync(join(source, file), 'utf8');
      for (const [, code = ''] of text.matchAll(/'(E[A-Z]{3,})'/g)) codes.add(code);
    }
    // These are headings, or codes that are handled internally and never printed.
    const inner = [
      'EPIPE',
      'ESRCH',
      'EXDEV',
      'ELOOP',
      'EINVAL',
      'EAGAIN',
      'ENOTSUP',
      'EOPNOTSUPP',
      'ENOSYS',
      'ENAMETOOLONG',
      'ENTRIES',
      'EXAMPLES',
    ];
    expect(codes).toContain('EBADNAME');
    expect([...codes].filter((code) => !inner.includes(code) && !findExplanation(code))).toEqual(
      [],
    );
  });
});

test.each(['investigate', 'to investigate', 'look'])('explains both causes of "%s"', (word) => {
  expect(findExplanation(word)?.what).toMatch(/not supplied.*metadata does not list/);
});

test.each(['conflict', 'diverged', 'unproven', 'unknown', 'refused', 'fill', 'rebuild'])(
  'explain %s marks the flag that discards records',
  (term) => {
    expect(malachi(['explain', term]).stdout).toMatch(/DATA\s+LOSS:[^.]*--/);
  },
);

test.each([
  ['behind', 'If the primary is running, a follower that is only behind needs no repair.'],
  ['short', 'whether the copy must first be set aside or repaired.'],
  ['overrun', 'It truncates the overrun without a backup'],
  ['overrun', 'Before you stop a node, run "malachi diagnose" on all volumes'],
])('explain %s agrees with the runbook: %s', (term, sentence) => {
  expect(malachi(['explain', term]).stdout.replace(/\s+/g, ' ')).toContain(sentence);
});
