/** Whether a command line asks for the version and nothing else. */
export function asksForVersion(argv: readonly string[]): boolean {
  return argv.length === 1 && isVersion(argv[0]);
}

/** Whether the command line is `--version --verbose`. */
export function asksForBuildFacts(argv: readonly string[]): boolean {
  return argv.length === 2 && argv.some(isVersion) && argv.includes('--verbose');
}

function isVersion(argument: string | undefined): boolean {
  return argument === '--version' || argument === '-V';
}
