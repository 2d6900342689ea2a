/** The code that decides what is written or advised, and the tests that call it directly. */
export const MODULES = {
  tail: { source: 'src/format/scan/tail.ts', tests: 'test/format/scan/tail.test.ts' },
  seal: { source: 'src/policy/overruns/*.ts', tests: 'test/policy/overruns/' },
  'backup-owner': {
    source: 'src/policy/undo/backup-owner.ts',
    tests: 'test/policy/undo/backup-owner.test.ts',
  },
  'backup-place': {
    source: 'src/policy/undo/{backup-place,shared-backups,keeping-budget}.ts',
    tests: 'test/policy/undo/',
  },
  'run-order': {
    source: 'src/policy/undo/{run-order,undo-order}.ts',
    tests: 'test/policy/undo/',
  },
  'undo-removals': {
    source: 'src/policy/advice/plan/undo-removals.ts',
    tests: 'test/policy/advice/plan/undo-removals.test.ts',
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
      'src/policy/{nodes/rejoin,metadata}/{verdicts,peer-faults,sole-fault,metadata-changes,reading-standing,future-names}.ts',
    tests: 'test/policy/nodes/rejoin/',
  },
  'live-segment': {
    source: 'src/policy/nodes/rejoin/{live-segment,spot-checks}.ts',
    tests: 'test/policy/nodes/rejoin/',
  },
  situation: {
    source: 'src/policy/nodes/rejoin/situation.ts',
    tests: 'test/policy/nodes/rejoin/situation.test.ts',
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
    source: 'src/policy/advice/plan/authorize-plan.ts',
    tests: 'test/policy/advice/plan/authorize-plan.test.ts',
  },
  unlisted: {
    source: 'src/policy/metadata/{unlisted,deleted-copies,dangerous-leftovers}.ts',
    tests: 'test/policy/metadata/unlisted.test.ts',
  },
  'backup-offsets': {
    source: 'src/policy/segment/assess/backup-offsets.ts',
    tests: 'test/policy/segment/assess/backup-offsets.test.ts',
  },
  'backup-runs': {
    source: 'src/policy/advice/steps/backup-runs.ts',
    tests: 'test/policy/advice/steps/backup-runs.test.ts',
  },
  'earlier-backup': {
    source: 'src/policy/advice/steps/earlier-backup.ts',
    tests: 'test/policy/advice/steps/earlier-backup.test.ts',
  },
  'uncovered-tails': {
    source: 'src/policy/segment/assess/uncovered-tails.ts',
    tests: 'test/policy/segment/assess/uncovered-tails.test.ts',
  },
  'divergent-tails': {
    source: 'src/policy/segment/assess/divergent-tails.ts',
    tests: 'test/policy/segment/assess/divergent-tails.test.ts',
  },
  'saved-tails': {
    source: 'src/policy/segment/assess/saved-tails.ts',
    tests: 'test/policy/segment/assess/saved-tails.test.ts',
  },
  'compare-tails': {
    source: 'src/policy/segment/repair/compare-tails.ts',
    tests: 'test/policy/segment/repair/compare-tails.test.ts',
  },
  'corrupt-regions': {
    source: 'src/policy/segment/frame-runs/corrupt-regions.ts',
    tests: 'test/policy/segment/frame-runs/corrupt-regions.test.ts',
  },
  'saved-replicas': {
    source: 'src/policy/segment/assess/saved-replicas.ts',
    tests: 'test/policy/segment/assess/saved-replicas.test.ts',
  },
  'check-manifests': {
    source: 'src/policy/segment/repair/check-manifests.ts',
    tests: 'test/policy/segment/repair/check-manifests.test.ts',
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
    source: 'src/policy/volumes/classify-directory.ts',
    tests: 'test/policy/volumes/',
  },
  'reused-names': {
    source: 'src/policy/segment/proof/reused-names.ts',
    tests: 'test/policy/segment/proof/',
  },
  start: { source: 'src/policy/nodes/start/*.ts', tests: 'test/policy/nodes/start/' },
  'raft-merge': {
    source: 'src/policy/raft/merge/*.ts',
    tests: 'test/policy/raft/merge/',
  },
  salvage: { source: 'src/policy/raft/salvage/*.ts', tests: 'test/policy/raft/salvage/' },
  quick: {
    source: 'src/policy/advice/plan/unread-segments.ts',
    tests: 'test/policy/advice/plan/unread-segments.test.ts',
  },
  next: { source: 'src/policy/advice/next/*.ts', tests: 'test/policy/advice/next/' },
  update: {
    source: 'src/policy/check/update-case.ts',
    tests: 'test/policy/check/update-case.test.ts',
  },
};
