import {
  callWords,
  metadataCall,
  type CommandCall,
  type GivenOption,
} from '../policy/common/command-call.js';
import { shellWord } from './words.js';

/** The command line that makes a call: one line, ready to paste. */
export function renderCall(call: CommandCall): string {
  return renderWords(callWords(call));
}

/** A command line of these words: one line, ready to paste, whatever they hold. */
export function renderWords(words: readonly string[]): string {
  return words.map(shellWord).join(' ');
}

/** The command line that takes metadata, for whoever knows no node's name. */
export const METADATA_LINE = renderCall(metadataCall());

/** The same call again, with these options in the place of those of their names. */
export function lineWith(call: CommandCall, options: readonly GivenOption[]): string {
  const flags = options.map(({ flag }) => flag);
  return renderCall({ ...call, options: [...without(call, flags), ...options] });
}

/** The command line that does what a dry run told. @param additions options without which it would be refused. */
export function applyingLine(call: CommandCall, additions: readonly GivenOption[] = []): string {
  return lineWith({ ...call, options: without(call, ['--dry-run']) }, [
    ...additions,
    { flag: '--apply' },
  ]);
}

/** The command line of the batch behind a copy. */
export function nextBatchLine(call: CommandCall, cursor: string): string {
  return lineWith(call, [{ flag: '--after', value: cursor }]);
}

/** The command line that settles what a plan holds; `null` if some of it lies on other hosts. */
export function settlingLine(call: CommandCall): string | null {
  if (hasOption(call, '--inventory')) return null;
  return renderCall({
    name: 'settle',
    options: inputsOf(call, [...INPUTS, '--batch-size', '--after']),
  });
}

const INPUTS = [
  '--metadata',
  '--node',
  '--inventory',
  '--segment',
  '--replication-factor',
  '--failed',
  '--partial',
  '--ignore-format',
];

/**
 * The command line that holds a settling's copies against their seals. A saved plan can be followed without the
 * metadata; then a dry run of it tells what is left.
 */
export function checkingLine(call: CommandCall): string {
  if (hasOption(call, '--metadata')) {
    return renderCall({ name: 'plan-overrun', options: inputsOf(call, INPUTS) });
  }
  return renderCall({ ...call, options: without(call, ['--apply', '--yes']) });
}

/** The command line that reads the records of the copies whose sizes alone were looked at; `null` if none is given. */
export function readingLine(call: CommandCall): string | null {
  const options = inputsOf(call, ['--metadata', '--node', '--ignore-format']);
  if (!hasOption(call, '--node')) return null;
  return hasOption(call, '--metadata')
    ? renderCall({ name: 'compare', options })
    : lookingLine(call);
}

/** The command line that shows the damage in the given nodes' log roots. */
export function lookingLine(call: CommandCall): string {
  const options = [...inputsOf(call, ['--ignore-format']), { flag: '--only-findings' }];
  return renderCall({ name: 'inspect', operands: rootsOf(call), options });
}

function rootsOf(call: CommandCall): string[] {
  return valuesOf(call, '--node').map((node) => node.slice(node.indexOf('=') + 1));
}

/** The command line that tells what of these nodes' copies can be mended; `null` with one node and no other. */
export function mendingLine(call: CommandCall): string | null {
  const options = inputsOf(call, ['--metadata', '--node', '--donor', '--ignore-format']);
  if (options.filter(({ flag }) => flag === '--node' || flag === '--donor').length < 2) return null;
  return renderCall({ name: 'repair', options });
}

/** The same call with the log roots of some nodes as donors: no command changes copies that no replica set wants. */
export function withDonors(call: CommandCall, nodes: readonly string[]): CommandCall {
  if (nodes.length === 0) return call;
  const options = call.options?.map((option) => {
    const { flag, value } = option;
    if (flag !== '--node' || value === undefined) return option;
    const node = nodes.find((name) => value.startsWith(`${name}=`));
    // Nodes that stand on the command line win over those of a cluster's file, which has all of them.
    if (node === undefined) return { flag: '--node', value };
    return { flag: '--donor', value: value.slice(node.length + 1) };
  });
  return { ...call, ...(options && { options }) };
}

/** The command line that tells of all segments what there is to do, and whether the nodes can be started. */
export function diagnosingLine(call: CommandCall): string {
  return renderCall({ name: 'diagnose', options: inputsOf(call) });
}

/**
 * The command line that restores quarantine entries.
 *
 * @param call the run that made the entries. If its `--node` options overrode a cluster file, they
 *   are repeated: `MALACHI_CLUSTER` would otherwise direct the restore to other directories.
 */
export function restoringLine(entries: readonly string[], call?: CommandCall): string {
  const options = call?.options ?? [];
  const usesCluster = options.some(({ cluster }) => cluster !== undefined);
  const nodes = options.filter(({ flag, cluster }) => flag === '--node' && cluster === undefined);
  return renderCall({ name: 'restore', operands: entries, options: usesCluster ? nodes : [] });
}

/** The options that say what a command works on, or those of other names. */
export function inputsOf(
  { options = [] }: CommandCall,
  flags: readonly string[] = ['--node', '--inventory', '--metadata', '--ignore-format'],
): GivenOption[] {
  return options.filter(({ flag }) => flags.includes(flag));
}

function without({ options = [] }: CommandCall, flags: readonly string[]): GivenOption[] {
  return options.filter(({ flag }) => !flags.includes(flag));
}

export function hasOption(call: CommandCall, flag: string): boolean {
  return inputsOf(call, [flag]).length > 0;
}

export function valuesOf(call: CommandCall, flag: string): string[] {
  return inputsOf(call, [flag]).flatMap(({ value }) => value ?? []);
}
