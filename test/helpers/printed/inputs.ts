/* The inputs of a command line, in a form that does not depend on how they were written. */
import { readFileSync, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, resolve } from 'node:path';
import { readClusterFile, type ClusterFile } from '../../../src/documents/cluster-file.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { findUsedRoots } from '../../../src/engine/cluster/volumes.js';
import { findVolumes } from '../../../src/engine/copies/find-volumes.js';
import { isExpected, orNull } from '../../../src/errors.js';
import { parseRemoteTarget } from '../../../src/operations/cluster/remote-target.js';
import { valuesOf } from '../../../src/policy/commands/command-call.js';
import { rootOfNodeValue } from '../../../src/policy/commands/node-value.js';
import type { ParsedCall } from './parse-call.js';

export interface Input {
  readonly kind: 'target' | 'metadata' | 'quarantine' | 'host option';
  /** The option that gives such an input. An operand counts as `--node`. */
  readonly flag: string;
  /** An absolute path, `HOST:PATH`, or the value of a host option. */
  readonly value: string;
}

export interface Surroundings {
  readonly cwd: string;
  readonly environment?: Readonly<Record<string, string>> | undefined;
}

export interface Invocation extends ParsedCall {
  readonly inputs: readonly Input[];
  /** The absolute path of the plan that the command applies or undoes. */
  readonly plan?: string | undefined;
  /** The host on which `ssh` runs the command. */
  readonly host?: string;
}

const HOST_FLAGS = ['--sudo', '--remote-program', '--timeout', '--parallel'];

/** The options of the command line take precedence over those of its cluster file. */
export function invocationOf(call: ParsedCall, { cwd, environment }: Surroundings): Invocation {
  const plan = planOf(call, cwd);
  const hasAction = call.name === 'quarantine';
  const operands = call.operands.slice(plan !== undefined || hasAction ? 1 : 0);
  const local = (kind: Input['kind'], flag: string): Input[] =>
    valuesOf(call, flag).map((value) => ({ kind, flag, value: resolve(cwd, value) }));
  const given: Input[] = [
    ...operands.map((text) => operandOf(call, placeOf(text, cwd))),
    ...valuesOf(call, '--node').map((text) => targetOf(resolve(cwd, rootOfNodeValue(text)))),
    ...local('target', '--inventory'),
    ...local('metadata', '--metadata'),
    ...local('metadata', '--ra-dir'),
    ...local('quarantine', '--quarantine'),
    ...call.options
      .filter(({ flag }) => call.reachesHosts && HOST_FLAGS.includes(flag))
      .map(({ flag, value = '' }): Input => ({ kind: 'host option', flag, value })),
  ];

  // The environment does not decide which backups are deleted or restored.
  const namesBackups = hasAction || (call.name === 'restore' && !plan && operands.length > 0);
  const fallback = namesBackups ? undefined : environment?.['MALACHI_CLUSTER'];
  const path = valuesOf(call, '--cluster').at(-1) ?? fallback;
  const ofFile = path ? clusterFileInputs(resolve(cwd, path)) : [];
  const isUsed = ({ kind, flag }: Input): boolean =>
    call.flags.includes(flag) && !given.some((input) => input.kind === kind);
  return { ...call, plan, inputs: [...given, ...ofFile.filter(isUsed)] };
}

function planOf({ name, operands: [first] }: ParsedCall, cwd: string): string | undefined {
  if (first === undefined) return undefined;
  const path = resolve(cwd, first);
  const isPlan = name === 'apply' || (name === 'restore' && path.endsWith('.json'));
  return isPlan && basename(path) !== 'manifest.json' ? path : undefined;
}

/** `restore` and `quarantine` take quarantines and their entries, as well as volumes. */
function operandOf({ name }: ParsedCall, value: string): Input {
  const isQuarantine = ['restore', 'quarantine'].includes(name) && !isVolume(value);
  return isQuarantine ? { kind: 'quarantine', flag: '--quarantine', value } : targetOf(value);
}

/** The hosts of the tests are mocks, so their paths are local. */
function isVolume(place: string): boolean {
  const path = place.startsWith('/') ? place : place.slice(place.lastIndexOf(':') + 1);
  return (
    (!isAbsolute(path) && !path.includes('quarantine')) || findUsedRoots(nodeDisk, path).length > 0
  );
}

function targetOf(value: string): Input {
  return { kind: 'target', flag: '--node', value };
}

function placeOf(text: string, cwd: string): string {
  const path = resolve(cwd, text);
  const remote = statOf(path) ? null : orNull(() => parseRemoteTarget(text), isExpected);
  return remote ? `${remote.ssh}:${remote.path.replace(/(?<=.)\/+$/, '')}` : path;
}

function clusterFileInputs(path: string): Input[] {
  if (!isFile(path)) return [];
  const text = readFileSync(path, 'utf8');
  const file = orNull(() => readClusterFile({ name: path, text }), isExpected);
  if (!file) return [];

  const local = (kind: Input['kind'], flag: string, values: readonly string[]): Input[] =>
    values.map((value) => ({ kind, flag, value: resolve(dirname(path), value) }));
  const nodes = [...file.nodes].map(([node, root]): Input => {
    const host = hostOf(file, node);
    return targetOf(host === null ? resolve(dirname(path), root) : `${host}:${root}`);
  });
  return [
    ...nodes,
    ...local('target', '--inventory', file.inventories),
    ...local('metadata', '--metadata', file.metadata),
    ...local('metadata', '--ra-dir', file.raDirs),
    ...local('quarantine', '--quarantine', file.quarantine === null ? [] : [file.quarantine]),
  ];
}

function hostOf({ hosts }: ClusterFile, node: string): string | null {
  const access = hosts.get(node);
  if (!access) return null;
  return 'ssh' in access ? access.ssh : node;
}

export function isRemote({ kind, value }: Input): boolean {
  return kind !== 'host option' && !value.startsWith('/');
}

export function isWithin(path: string, directory: string): boolean {
  return path === directory || path.startsWith(`${directory}/`);
}

/** The log directories of a local target, which a command can also name one by one. */
export function logDirectoriesOf(target: string): string[] {
  return volumesIn(target).map(({ root }) => root.path);
}

function volumesIn(path: string) {
  if (!statOf(path)?.isDirectory()) return [];
  return orNull(() => findVolumes(nodeDisk, path), isExpected)?.volumes ?? [];
}

function isFile(path: string): boolean {
  return statOf(path)?.isFile() === true;
}

function statOf(path: string) {
  try {
    return statSync(path);
  } catch {
    return null;
  }
}
