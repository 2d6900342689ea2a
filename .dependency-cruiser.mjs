/** The folders of src/policy, lowest first. Each may import only the folders before it. */
const POLICY_LAYERS = [
  'common',
  'commands',
  'check',
  'volumes',
  'changes',
  'undo',
  'overruns',
  'segment/model',
  'segment/frame-runs',
  'segment/proof',
  'segment/findings',
  'segment/assess',
  'segment/digests',
  'segment/repair',
  'segment/salvage',
  'metadata',
  'nodes/start',
  'nodes/rejoin',
  'advice/steps',
  'advice/plan',
  'advice/next',
  'raft/merge',
  'raft/salvage',
  'scrub',
];

const BELOW_ENGINE = [
  'errors.ts',
  'format',
  'disk',
  'network',
  'store',
  'json',
  'control-plane',
  'documents',
  'policy',
];

/** Each module, and the modules that it may import in addition to itself and `basics`. */
const LAYERS = [
  ['basics', []],
  ['report-viewer', []],
  ['errors.ts', []],
  ['disk', ['errors.ts', 'format', 'executable.ts']],
  ['network', ['errors.ts']],
  ['format', ['errors.ts']],
  ['store', ['errors.ts', 'format', 'disk']],
  ['json', ['errors.ts', 'format']],
  ['control-plane', ['errors.ts', 'format', 'json']],
  ['documents', ['errors.ts', 'format', 'json', 'control-plane']],
  ['policy', ['errors.ts', 'format', 'json', 'control-plane', 'documents']],
  ['engine', [...BELOW_ENGINE, 'executable.ts']],
  ['remote', [...BELOW_ENGINE, 'engine']],
  ['operations', [...BELOW_ENGINE, 'engine', 'remote']],
];

export default {
  forbidden: [
    { name: 'no-cycles', severity: 'error', from: {}, to: { circular: true } },
    {
      name: 'commands-are-independent',
      comment:
        'Shared code belongs in src/engine. Only the cluster workflows build on other commands.',
      severity: 'error',
      from: { path: '^src/operations/(?!diagnose/|report/|plan/|apply/|hosts/)([^/]+)/' },
      to: { path: '^src/operations/', pathNot: '^src/operations/$1/' },
    },
    ...POLICY_LAYERS.map((folder, at) => ({
      name: `policy-${folder}-imports-downwards`,
      severity: 'error',
      from: { path: `^src/policy/${folder}/` },
      to: {
        path: '^src/policy/',
        pathNot: `^src/policy/(${POLICY_LAYERS.slice(0, at + 1).join('|')})/`,
      },
    })),
    ...LAYERS.map(([layer, below]) => ({
      name: `${/^[\w.-]+/.exec(layer)}-imports-downwards`,
      severity: 'error',
      from: { path: `^src/${layer}` },
      to: { path: '^src/', pathNot: `^src/(${[layer, 'basics', ...below].join('|')})` },
    })),
    {
      name: 'output-only-renders',
      severity: 'error',
      from: { path: '^src/output' },
      to: { path: '^src/(cli|remote)/' },
    },
    {
      name: 'library-is-independent-of-the-cli',
      severity: 'error',
      from: { path: '^src/library' },
      to: { path: '^src/cli/' },
    },
    {
      name: 'report-viewer-is-bundled-separately',
      comment: 'The viewer runs in a browser. Other modules may import only its data types.',
      severity: 'error',
      from: { pathNot: '^src/report-viewer/' },
      to: { path: '^src/report-viewer/', pathNot: '^src/report-viewer/data/' },
    },
    {
      name: 'no-orphans',
      severity: 'error',
      from: { orphan: true, pathNot: '\\.d\\.ts$' },
      to: {},
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
  },
};
