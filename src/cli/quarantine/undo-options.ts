/* The options of the `restore` that undoes a call. */
import { resolve } from 'node:path';
import {
  valuesOf,
  hasNodesFromClusterFile,
  optionsOf,
  type CommandCall,
  type GivenOption,
} from '../../policy/commands/command-call.js';
import { inputsOf } from '../../policy/commands/next-calls.js';
import { rootOfNodeValue } from '../../policy/commands/node-value.js';

/**
 * The options that `restore` needs to undo a local call. If the call has overridden the nodes of a cluster
 * file, its own are repeated, so that the undo does not depend on that file's nodes, which may be remote.
 *
 * @param overridesEnvironment `MALACHI_CLUSTER` is set, but the call's nodes are not from there.
 */
export function restoreOptions(call: CommandCall, overridesEnvironment: boolean): GivenOption[] {
  const { options = [] } = call;
  const usesClusterFile = options.some(({ cluster }) => cluster !== undefined);
  const overridesFile = usesClusterFile && !hasNodesFromClusterFile(call);

  // The operands of such a restore are quarantines, so it takes no targets.
  let nodes: string[] = [];
  if (overridesEnvironment) nodes = valuesOf(call, '--node').map(withAbsoluteRoot);
  else if (overridesFile) nodes = valuesOf(call, '--node');
  return [...optionsOf('--node', nodes), ...inputsOf(call, UNDO_OVERRIDES)];
}

/** An undo is meant for the same volumes during the same stop, so it needs the same overrides. */
const UNDO_OVERRIDES = ['--ignore-format', '--assume-stopped'];

/** The rest of the undo works from any directory, and another one may have a copy at the same relative path. */
function withAbsoluteRoot(nodeValue: string): string {
  const root = rootOfNodeValue(nodeValue);
  return nodeValue.slice(0, -root.length) + resolve(root);
}

/**
 * The options that `restore` needs to undo a call on other hosts. `restore` searches every host of a cluster
 * file, so a file that has supplied only the quarantine is not repeated.
 */
export function remoteRestoreOptions(call: CommandCall): GivenOption[] {
  const quarantine = hasNodesFromClusterFile(call)
    ? inputsOf(call, ['--quarantine'])
    : optionsOf('--quarantine', valuesOf(call, '--quarantine'));
  return [...inputsOf(call, ['--node']), ...quarantine, ...inputsOf(call, UNDO_OVERRIDES)];
}
