import { randomBytes } from 'node:crypto';
import { hostname, userInfo } from 'node:os';
import { isAbsolute, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { parseJson, type JsonNode } from '../../json/json-node.js';
import { isInvalidInput, orNull } from '../../errors.js';

/** The inputs of a run. Paths are absolute. */
export interface RunSources {
  /** `NODE=LOG_DIR`, or a path for an input without a node name. */
  readonly replicas: string[];
  readonly donors: string[];
  /** Metadata files, Raft directories and saved plans. */
  readonly metadata: string[];
}

/** Describes one invocation of a writing command. Stored in every entry that the run uses. */
export interface RunRecord {
  readonly id: string;
  /** UTC, as ISO 8601. */
  readonly startedAt: string;
  readonly user: string;
  readonly host: string;
  readonly command: string;
  readonly sources: RunSources;
}

/** Only the ID and the time are available for an entry from an earlier release. */
export type StoredRun = {
  readonly [Key in keyof RunRecord]:
    RunRecord[Key] | (Key extends 'id' | 'startedAt' ? never : null);
};

export interface RunInputs {
  readonly nodes?: readonly { readonly node: string; readonly root: string }[];
  /** Logs or inventories that are given without a node name. */
  readonly paths?: readonly string[];
  readonly donors?: readonly string[];
  readonly metadata?: readonly string[];
}

/** The size limit of a file that records a run. */
export const RUN_FILE_LIMIT_BYTES = 16 * 1024 * 1024;

/** Every entry repeats the command and its donors, and a run can list thousands of segments or donors. */
const MAX_COMMAND_LENGTH = 8000;

/** Describes a run that starts now. Passwords in URLs are masked. */
export function newRunRecord(command: string, inputs: RunInputs): RunRecord {
  const { nodes = [], paths = [], donors = [], metadata = [] } = inputs;
  const absolute = (path: string): string => resolve(path);
  const startedAt = new Date().toISOString();
  return {
    id: runId(startedAt, randomBytes(3).toString('hex')),
    startedAt,
    user: currentUser(),
    host: hostname(),
    command:
      command.length > MAX_COMMAND_LENGTH ? `${command.slice(0, MAX_COMMAND_LENGTH)} ...` : command,
    sources: {
      replicas: [
        ...nodes.map(({ node, root }) => `${node}=${absolute(root)}`),
        ...paths.map(absolute),
      ],
      donors: firstPaths(donors.map(absolute)),
      metadata: metadata.map(absolute),
    },
  };
}

/** Like the command, a longer list ends with `...`. */
function firstPaths(paths: readonly string[]): string[] {
  const first: string[] = [];
  let length = 0;
  for (const path of paths) {
    length += path.length;
    if (length > MAX_COMMAND_LENGTH) return [...first, '...'];
    first.push(path);
  }
  return first;
}

/** Describes a library call without the program's arguments, which may contain passwords. */
export function libraryRunRecord(name: string, inputs: RunInputs): RunRecord {
  // Under `node -e`, this is an argument instead of the path of a script.
  const [, script = 'node'] = process.argv;
  return newRunRecord(`${name}() called by ${isAbsolute(script) ? script : 'node'}`, inputs);
}

/** Formats an ID as `YYYYMMDD-HHMMSS-SUFFIX`. */
export function runId(isoTime: string, suffix: string): string {
  const digits = isoTime.replaceAll(/\D/g, '');
  return `${digits.slice(0, 8)}-${digits.slice(8, 14)}-${suffix}`;
}

function currentUser(): string {
  let name: string;
  try {
    name = userInfo().username;
  } catch {
    // Containers often run with a user ID that has no account.
    name = `uid ${process.getuid?.() ?? 'unknown'}`;
  }
  const { SUDO_USER: caller } = process.env;
  return caller && caller !== name ? `${name} (sudo by ${caller})` : name;
}

export function runDocument({ id, startedAt, ...rest }: RunRecord): object {
  return { id, started_at: startedAt, ...rest };
}

/** By ID, the parsed records that are still in use. */
const parsedRecords = new Map<string, WeakRef<RunRecord>>();

/**
 * Returns an equal record that is already in memory, or else the given one. Every entry repeats the record of its
 * run, and a put-back of version 0.13.0 recorded a donor for each copy: 3,000 entries can have 9 million paths.
 */
function shareRecord(record: RunRecord): RunRecord {
  const parsed = parsedRecords.get(record.id)?.deref();
  if (parsed && isDeepStrictEqual(parsed, record)) return parsed;
  parsedRecords.set(record.id, new WeakRef(record));
  return record;
}

/**
 * Returns `null` if the record is missing or invalid, which must never prevent a restore. Equal records may be the
 * same object.
 */
export function parseRunRecord(node: JsonNode): RunRecord | null {
  return orNull(() => {
    const text = (key: string): string => node.object('an object').field(key).text('text');
    const list = (key: string): string[] =>
      [...node.field('sources').object('an object').field(key).elements('an array')].map((item) =>
        item.text('a path'),
      );
    return shareRecord({
      id: text('id'),
      startedAt: text('started_at'),
      user: text('user'),
      host: text('host'),
      command: text('command'),
      sources: { replicas: list('replicas'), donors: list('donors'), metadata: list('metadata') },
    });
  }, isInvalidInput);
}

export function parseRunFile(path: string, text: string): RunRecord | null {
  return orNull(() => parseRunRecord(parseJson(path, text)), isInvalidInput);
}
