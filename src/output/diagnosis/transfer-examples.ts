import { join } from 'node:path';
import { commandArgv, hostOf } from '../../policy/common/command-call.js';
import type { Step } from '../../policy/runbook/step.js';

/**
 * Returns example scp commands for a step's file transfers. They are omitted from the JSON output,
 * whose commands must run unmodified: a node's host name is only a guess at its SSH address.
 */
export function transferExamples({ host, fetch, files = [], commands }: Step): string[][] {
  if (host === null) return [];
  if (fetch) return [['scp', remotePath(host, fetch.from), localPath(fetch.to)]];
  // The only command of a copy step creates the destination directory.
  const directory = commands.flatMap(commandArgv).at(-1);
  if (directory === undefined) return [];
  return files.map((file) => {
    const [, source = file, newName = '/'] = /^(.+) as ([^/]+)$/.exec(file) ?? [];
    const target = remotePath(host, join(directory, newName));
    const [, node, path] = /^([^/:]+):(.*\/.*)$/.exec(source) ?? [];
    return node === undefined || path === undefined
      ? ['scp', localPath(source), target]
      : ['scp', '-3', remotePath(node, path), target];
  });
}

function remotePath(node: string, path: string): string {
  return `${hostOf(node) ?? (/^\w[\w.-]*$/.test(node) ? node : 'HOST')}:${path}`;
}

/** Prevents scp from parsing a relative path as an option or a host name. */
function localPath(path: string): string {
  return /^(?:-|[^/]*:)/.test(path) ? `./${path}` : path;
}
