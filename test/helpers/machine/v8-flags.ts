/**
 * V8 flags for the processes that run many tests. These call most of the program a few thousand times. That is often
 * enough for Node 20 to optimize each function, but too rarely to repay the compilation. The flags make it optimize
 * later and more cheaply. Newer versions of Node reject `--interrupt-budget`.
 */
export const V8_FLAGS = process.versions.node.startsWith('20.')
  ? ['--interrupt-budget=400000', '--no-turbo-inlining', '--no-flush-bytecode']
  : [];
