/** The code that decides what is written or advised, and the tests that call it directly. */
export const MODULES = {
  tail: { source: 'src/format/scan/tail.ts', tests: 'test/format/scan/tail.test.ts' },
  seal: { source: 'src/policy/seal/*.ts', tests: 'test/policy/seal/' },
  'backup-owner': {
    source: 'src/policy/changes/backup-owner.ts',
    tests: 'test/policy/changes/backup-owner.test.ts',
  },
  'backup-place': {
    source: 'src/policy/changes/{backup-place,shared-backups,keeping-budget}.ts',
    tests: 'test/policy/changes/',
  },
  'run-order': {
    source: 'src/policy/changes/{run-order,undo-order}.ts',
    tests: 'test/policy/changes/',
  },
  'undo-removals': {
    source: 'src/policy/plan/undo-removals.ts',
    tests: 'test/policy/plan/undo-removals.test.ts',
  },
  gate: {
    source: 'src/policy/metadata/{authorize,check-seal,contradictions}.ts',
    tests: 'test/policy/metadata/',
  },
  majority: {
    source: 'src/policy/metadata/{exceeded-seals,protected-overruns,batch-majorities}.ts',
    tests: 'test/policy/metadata/',
  },
  expiry: { source: 'src/policy/metadata/expiry.ts', tests: 'test/policy/metadata/expiry.test.ts' },
  findings: {
    source: 'src/policy/metadata/{batch-findings,blocking-followers}.ts',
    tests: 'test/policy/metadata/batch-findings.test.ts',
  },
  rejoin: {
    source:
      'src/policy/{rejoin,metadata}/{verdicts,peer-faults,sole-fault,metadata-changes,reading-standing,future-names}.ts',
    tests: 'test/policy/rejoin/',
  },
  'live-segment': {
    source: 'src/policy/rejoin/{live-segment,spot-checks}.ts',
    tests: 'test/policy/rejoin/',
  },
  situation: {
    source: 'src/policy/rejoin/situation.ts',
    tests: 'test/policy/rejoin/situation.test.ts',
  },
  facts: {
    source:
      'src/**/{probe-copy,examine-file,plan-copy,select-*-batch,unreached,metadata-review}.ts',
    tests: 'test/facts/',
  },
  snapshot: {
    source: 'src/control-plane/snapshot.ts',
    tests: ['snapshot', 'merge-segments', 'seal-time'].map(
      (name) => `test/control-plane/${name}.test.ts`,
    ),
  },
  'seal-time': {
    source: 'src/control-plane/seal-time.ts',
    tests: 'test/control-plane/seal-time.test.ts',
  },
  'authorize-plan': {
    source: 'src/policy/plan/authorize-plan.ts',
    tests: 'test/policy/plan/authorize-plan.test.ts',
  },
  unlisted: {
    source: 'src/policy/metadata/{unlisted,deleted-copies,dangerous-leftovers}.ts',
    tests: 'test/policy/metadata/unlisted.test.ts',
  },
  'backup-offsets': {
    source: 'src/policy/assess/backup-offsets.ts',
    tests: 'test/policy/assess/backup-offsets.test.ts',
  },
  'backup-runs': {
    source: 'src/policy/runbook/backup-runs.ts',
    tests: 'test/policy/runbook/backup-runs.test.ts',
  },
  'earlier-backup': {
    source: 'src/policy/runbook/earlier-backup.ts',
    tests: 'test/policy/runbook/earlier-backup.test.ts',
  },
  'uncovered-tails': {
    source: 'src/policy/assess/uncovered-tails.ts',
    tests: 'test/policy/assess/uncovered-tails.test.ts',
  },
  'divergent-tails': {
    source: 'src/policy/assess/divergent-tails.ts',
    tests: 'test/policy/assess/divergent-tails.test.ts',
  },
  'saved-tails': {
    source: 'src/policy/assess/saved-tails.ts',
    tests: 'test/policy/assess/saved-tails.test.ts',
  },
  'compare-tails': {
    source: 'src/policy/repair/compare-tails.ts',
    tests: 'test/policy/repair/compare-tails.test.ts',
  },
  'corrupt-regions': {
    source: 'src/policy/runs/corrupt-regions.ts',
    tests: 'test/policy/runs/corrupt-regions.test.ts',
  },
  'saved-replicas': {
    source: 'src/policy/assess/saved-replicas.ts',
    tests: 'test/policy/assess/saved-replicas.test.ts',
  },
  'check-manifests': {
    source: 'src/policy/repair/check-manifests.ts',
    tests: 'test/policy/repair/check-manifests.test.ts',
  },
  'hidden-overruns': {
    source: 'src/policy/metadata/hidden-overruns.ts',
    tests: 'test/policy/metadata/hidden-overruns.test.ts',
  },
  remedies: {
    source: 'src/policy/metadata/remedies.ts',
    tests: 'test/policy/metadata/',
  },
  'refusal-text': {
    source: 'src/{policy/metadata/remedy-text,output/refusal-text}.ts',
    tests: 'test/output/refusal-text.test.ts',
  },
  'classify-directory': {
    source: 'src/policy/naming/classify-directory.ts',
    tests: 'test/policy/naming/',
  },
  'reused-names': {
    source: 'src/policy/membership/reused-names.ts',
    tests: 'test/policy/membership/',
  },
  start: { source: 'src/policy/start/*.ts', tests: 'test/policy/start/' },
  'raft-merge': {
    source: 'src/policy/raft-merge/*.ts',
    tests: 'test/policy/raft-merge/',
  },
  salvage: { source: 'src/policy/raft-salvage/*.ts', tests: 'test/policy/raft-salvage/' },
  quick: {
    source: 'src/policy/plan/unread-segments.ts',
    tests: 'test/policy/plan/unread-segments.test.ts',
  },
  next: { source: 'src/policy/next/*.ts', tests: 'test/policy/next/' },
  update: {
    source: 'src/policy/common/update-case.ts',
    tests: 'test/policy/common/update-case.test.ts',
  },
};
