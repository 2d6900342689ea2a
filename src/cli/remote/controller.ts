import { confinement, outsideCopy } from '../../disk/confined-disk.js';
import { connect } from '../../network/connection.js';
import { hasOption } from '../../policy/commands/command-call.js';
import { AgentPool } from '../../remote/transport/agent-pool.js';
import type { Controller } from '../../remote/transport/host.js';
import type { Context } from '../context.js';
import type { ProgressOptions } from '../options/common.js';
import type { HostOptions } from '../options/hosts.js';
import { buildVersion } from '../../disk/package-files.js';
import { hasTerminal } from '../../disk/terminal.js';

export function controllerOf(
  context: Context,
  options: HostOptions & ProgressOptions & { readonly jobs?: number | null },
): Controller {
  const { disk, output, onInterrupt } = context;
  // The confined disk cannot stop an agent, so a case that applies changes reaches no host.
  const staysLocal = confinement !== undefined && hasOption(context.call, '--apply');
  context.agents ??= new AgentPool({
    connect: staysLocal ? refuseConnection : connect,
    hasTerminal: () => hasTerminal(disk),
  });
  return {
    disk,
    agents: context.agents,
    version: buildVersion(disk),
    jobs: context.threads(options.jobs ?? null),
    sudo: options.sudo,
    remoteProgram: options.remoteProgram,
    parallel: options.parallel,
    timeoutSeconds: options.timeoutSeconds,
    onInterrupt,
    progress: context.progress(options),
    note: (text) => output.note(text),
  };
}

function refuseConnection(argv: readonly string[]): never {
  throw outsideCopy(argv.join(' '));
}

/** Whether the metadata was given on the command line or found beside the log directories. */
export function hasExplicitMetadata({ call }: Context): boolean {
  const options = call.options?.filter(({ flag }) => flag === '--metadata' || flag === '--ra-dir');
  return options?.some(({ cluster }) => cluster === undefined) === true;
}
