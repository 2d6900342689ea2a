/*
 * A place is a path on a host, for commands that need no node name. Paths in results get the prefix
 * `HOST:`, because hosts usually have the same layout.
 */
import type { Problem } from '../../engine/runtime/problem.js';
import { commandArgv, type Command, type CommandCall } from '../../policy/commands/command-call.js';
import type { Host } from '../../remote/transport/host.js';
import { withAccessAdvice } from '../../remote/transport/host-failure.js';

/** The path is `host.target.root`. */
export interface Place {
  readonly host: Host;
}

export function pathOn({ isRemote, name }: Host, path: string): string {
  return isRemote ? `${name}:${path}` : path;
}

export function problemOn(host: Host, problem: Problem): Problem {
  const message = host.isRemote
    ? `${host.name}: ${withAccessAdvice(host, problem)}`
    : problem.message;
  return { ...problem, path: pathOn(host, problem.path), message };
}

/** Prefixes the message of an error with the name of the host's node. */
export function onNode<T extends { readonly message: string }>({ target }: Host, error: T): T {
  return { ...error, message: `${target.node}: ${error.message}` };
}

export function gapOn<Gap extends Record<'after' | 'before', string>>(host: Host, gap: Gap): Gap {
  return { ...gap, after: pathOn(host, gap.after), before: pathOn(host, gap.before) };
}

/** Makes a command run on the host of its operands, if they are remote paths. */
export function commandOnHost(places: readonly Place[], call: CommandCall): Command {
  const { operands: paths = [] } = call;
  const place = places.find(({ host }) => host.isRemote && paths[0]?.startsWith(pathOn(host, '')));
  if (!place) return call;
  const prefix = pathOn(place.host, '');
  const operands = paths.map((path) =>
    path.startsWith(prefix) ? path.slice(prefix.length) : path,
  );
  return place.host.commandLine(commandArgv({ ...call, operands }));
}
