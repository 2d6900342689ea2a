import type { Resolver } from '../operations/cluster/resolve-cluster.js';
import type { Context } from './context.js';
import type { ProgressOptions } from './options/common.js';
import type { HostOptions } from './options/hosts.js';

/** The services of an operation that may reach other hosts. A local run does not load the code for them. */
export function resolverOf(context: Context, options: HostOptions & ProgressOptions): Resolver {
  return {
    disk: context.disk,
    note: (text) => context.output.note(text),
    controller: async () => (await import('./remote/controller.js')).controllerOf(context, options),
  };
}
