import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

const cwd = new URL(
  '../../../deploy/ansible/collections/ansible_collections/malachi/kit/plugins/filter',
  import.meta.url,
);
const SCRIPT = `import json, sys, segments
print(json.dumps(segments.FilterModule().filters()[sys.argv[1]](*json.load(sys.stdin))))`;

function filter(name, ...args) {
  const options = { cwd, input: JSON.stringify(args), encoding: 'utf8' };
  return JSON.parse(execFileSync('/usr/bin/python3', ['-Bc', SCRIPT, name], options));
}

const error = (code, directory) => ({ code, path: `/log/${directory}/0.idx`, message: code });
const COPY = { segment: 't-r0-s1', replica: 'n1' };
const PLAN = {
  measured: 3,
  skipped: [{ segment: 't-r0-s0', reason: 'not_in_metadata' }],
  skipped_by_reason: { not_in_metadata: 1 },
  skipped_overruns: 0,
};

test('describes why a comparison without differing segments did not pass', () => {
  const problems = (lists, totals) => {
    const summary = { passed: false, content: 'same', control: 'ok', ...totals };
    return filter(
      'comparison_problems',
      { segments: [], skipped: [], errors: [], summary, ...lists },
      PLAN,
    ).join();
  };
  for (const code of ['EROTATED', 'ENOLOG', 'ENOSTART'])
    assert.equal(problems({ errors: [error(code, 't-r0-s1')] }), code);
  assert.match(
    problems({ skipped: [{ ...COPY, reason: 'replica_not_supplied' }] }),
    /s1 was not compared/,
  );
  assert.match(problems({}, { control: 'unavailable' }), /No metadata/);
  assert.match(problems({}), /volumes are mounted/);
  assert.equal(problems({}, { passed: true }), '');
  assert.equal(problems({}, { content: null }), '', 'a single node');
  assert.equal(problems({ errors: [error('ENOLOG', 't-r0-s0')] }), '', 'a deletion in progress');
});

test('describes the overruns that remain after settling', () => {
  const problems = (plan, outcome = 'trimmed') =>
    filter('settle_problems', { ...PLAN, ...plan }, [{ results: [{ ...COPY, outcome }] }]).join();
  assert.equal(problems({ errors: [error('EMETADATA', 't-r0-s1')] }), 'EMETADATA');
  assert.match(problems({ skipped_overruns: 1 }), /were skipped/);
  assert.match(
    problems({ measured: 0, skipped_by_reason: { replica_not_supplied: 1 } }),
    /were skipped/,
  );
  for (const plan of [{ measured: 0 }, { unverified_copies: [COPY] }])
    assert.match(problems(plan), /have no seal/);
  const saved = { segment: 't-r0-s0.bak', reason: 'not_in_metadata' };
  assert.equal(problems({ measured: 0, skipped: [{ ...COPY, reason: 'active' }, saved] }), '');
  for (const outcome of ['short', 'damaged'])
    assert.match(problems({}, outcome), /s1\/n1 was not settled/);
});

test('only warns of the findings that running nodes cause', () => {
  const plan = { ...PLAN, short: [COPY], orphaned_fences: [COPY] };
  const fence = 't-r0-s1/n1: orphaned_fences';
  assert.deepEqual(filter('settle_problems', plan, []), []);
  assert.deepEqual(filter('plan_warnings', plan, false), [fence, 't-r0-s1/n1: short']);
  assert.deepEqual(filter('plan_warnings', plan, true), [fence]);
});

test('a needed saved copy forbids a start, but a rotated file does not', () => {
  const forbids = (path, changes) => {
    const file = { ...COPY, node: 'n1', path: `/log/${path}`, may_have_records: true, ...changes };
    return filter('files_to_review', { stray_files: [file] }, 'n1').length > 0;
  };
  assert.ok(forbids('t-r0-s1.bak/0.log'));
  assert.ok(forbids('t-r0-s1.bak/t-r0-s1/0.log'));
  assert.ok(!forbids('t-r0-s1/0.log.1'));
  assert.ok(!forbids('t-r0-s1.bak/0.log', { may_have_records: false }));
  assert.ok(!forbids('t-r0-s1.bak/0.log', { node: 'n2' }));
});
