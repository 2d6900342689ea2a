/** Rooms that capabilities share; every other room of src/operations stands alone. */
const SHARED =
  'work|nodes|copies|reading|judging|changes|quarantine|inventory|planning|mend|output';

/** A room, and what it may import beside itself and `basics`. Imports run down this list, never up. */
const FLOORS = [
  ['basics', []],
  ['html-report', []],
  ['errors.ts', []],
  ['disk', ['errors.ts', 'format']],
  ['network', ['errors.ts']],
  ['format', ['errors.ts']],
  ['store', ['errors.ts', 'format', 'disk']],
  ['control-plane', ['errors.ts', 'format']],
  ['policy', ['errors.ts', 'format', 'control-plane']],
  ['operations', ['errors.ts', 'format', 'disk', 'network', 'store', 'control-plane', 'policy']],
];

export default {
  forbidden: [
    { name: 'no-circles', severity: 'error', from: {}, to: { circular: true } },
    {
      name: 'capabilities-stand-alone',
      comment:
        'What two capabilities need belongs to a shared room. Only diagnose and report ask others.',
      severity: 'error',
      from: { path: '^src/operations/(?!diagnose/|report/)([^/]+)/' },
      to: { path: '^src/operations/', pathNot: `^src/operations/($1|${SHARED})/` },
    },
    ...FLOORS.map(([room, below]) => ({
      name: `${room}-imports-downwards`,
      severity: 'error',
      from: { path: `^src/${room}` },
      to: { path: '^src/', pathNot: `^src/(${[room, 'basics', ...below].join('|')})` },
    })),
    {
      name: 'report-takes-no-part-in-the-work',
      severity: 'error',
      from: { path: '^src/output' },
      to: { path: '^src/(cli|jobs)/' },
    },
    {
      name: 'html-report-is-bundled-apart',
      comment: 'It runs in a browser; others know the form of its data alone.',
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
