import tseslint from 'typescript-eslint';

const noPrinting = [
  { object: 'process', property: 'stdout', message: 'Only output/ and cli/ print.' },
  { object: 'process', property: 'stderr', message: 'Only output/ and cli/ print.' },
];

const only = (room, names) =>
  names.flatMap((name) =>
    [name, `node:${name}`].map((path) => ({ name: path, message: `Only ${room} has this.` })),
  );
const files = only('src/disk', ['fs', 'fs/promises']);
const network = only('src/network', ['http', 'https', 'http2']);

const everywhere = [
  { selector: 'ExportDefaultDeclaration', message: 'Use a named export.' },
  {
    selector: 'SpreadElement > ObjectExpression',
    message: 'List the properties explicitly.',
  },
];

const inSource = [
  {
    selector: `LogicalExpression[operator='??'] > :matches(Literal[raw=/^(0n?|'')$/], UnaryExpression[argument.raw=/^1n?$/]).right`,
    message: 'A fallback value hides errors. Narrow the type or use itemAt.',
  },
  {
    selector:
      ':matches(VariableDeclarator > Identifier.id, :function > Identifier.params)[name=/^(found|held|due|told|known|given|wanted|seen|asked|chosen|judged)$/]',
    message: 'Name the variable with a descriptive noun.',
  },
];

// Enforces two boundaries. System calls go through src/disk and network requests through
// src/network, so that tests can inject faults. Only src/output and src/cli print.
export default tseslint.config(
  {
    ignores: [
      'dist',
      'assembly',
      'fixtures',
      'coverage',
      '.stryker-tmp',
      '.dependency-cruiser.mjs',
    ],
  },
  ...tseslint.configs.recommendedTypeChecked,
  {
    languageOptions: {
      parserOptions: {
        projectService: {
          allowDefaultProject: [
            'eslint.config.js',
            'bin/*.js',
            'bench/*.mjs',
            'mutation/*.mjs',
            'scripts/*.mjs',
          ],
        },
        tsconfigRootDir: import.meta.dirname,
      },
    },
    rules: {
      '@typescript-eslint/consistent-type-imports': 'error',
      '@typescript-eslint/switch-exhaustiveness-check': [
        'error',
        { considerDefaultExhaustiveForUnions: true },
      ],
      '@typescript-eslint/restrict-template-expressions': [
        'error',
        { allowNumber: true, allowBoolean: true },
      ],
      'no-restricted-syntax': ['error', ...everywhere],
      eqeqeq: 'error',
      'no-duplicate-imports': 'error',
    },
  },
  {
    files: ['*.config.*'],
    rules: { 'no-restricted-syntax': 'off' },
  },
  {
    // These files use CommonJS, which starts faster than ES modules.
    files: ['bin/*.js', '{scripts,test}/**/*.cjs'],
    languageOptions: { sourceType: 'commonjs' },
    rules: { '@typescript-eslint/no-require-imports': 'off' },
  },
  {
    files: ['src/**/*.ts'],
    rules: {
      'no-console': 'error',
      'no-restricted-syntax': ['error', ...everywhere, ...inSource],
      'no-restricted-imports': ['error', { paths: [...files, ...network] }],
      'no-restricted-properties': ['error', ...noPrinting],
    },
  },
  {
    files: ['src/**/*.{ts,tsx}'],
    rules: {
      'max-lines-per-function': ['error', { max: 70, skipBlankLines: true, skipComments: true }],
    },
  },
  {
    files: ['src/disk/**/*.ts'],
    rules: { 'no-restricted-imports': ['error', { paths: network }] },
  },
  {
    files: ['src/network/**/*.ts'],
    rules: { 'no-restricted-imports': ['error', { paths: files }] },
  },
  {
    files: ['src/output/**/*.ts', 'src/cli/**/*.ts'],
    rules: { 'no-console': 'off', 'no-restricted-properties': 'off' },
  },
  {
    files: [
      'eslint.config.js',
      'bin/*.js',
      'bench/*.mjs',
      'mutation/*.mjs',
      'scripts/**/*.{mjs,cjs}',
      'test/**/*.cjs',
    ],
    ...tseslint.configs.disableTypeChecked,
  },
);
