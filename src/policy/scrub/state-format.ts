import { createHash } from 'node:crypto';
import type { Absence } from './absences.js';
import { FileTable, migrateRow, ROW_BYTES } from './file-table.js';
import type { NodeCounters } from './counters.js';
import { keyOfPath } from './file-key.js';
import { isSameFinding, mergeFindings, type OpenFinding } from './open-finding.js';
import { toJson, tryJson } from './state-json.js';

/*
 * The state file:
 *
 *   malachi-scrub-state 2\n
 *   one line of JSON: generation, number of rows, counters of the nodes, open findings, absent copies
 *   the rows of the table
 *   SHA-256 of the preceding bytes
 *
 * Version 1 had a different row layout and used two successive key schemes.
 */
const MAGIC = 'malachi-scrub-state ';
export const STATE_VERSION = 2;
const KNOWN_VERSIONS = [1, STATE_VERSION];
const DIGEST_BYTES = 32;
const NEWLINE = 10;

export interface ScrubState {
  readonly generation: number;
  readonly table: FileTable;
  readonly counters: Map<string, NodeCounters>;
  /** By the key of the file's row, in hexadecimal. */
  readonly findings: Map<string, readonly OpenFinding[]>;
  /** By node. The journal omits them, because the next listing finds them again. */
  readonly absences: Map<string, readonly Absence[]>;
}

export function emptyState(): ScrubState {
  return {
    generation: 0,
    table: new FileTable(),
    counters: new Map(),
    findings: new Map(),
    absences: new Map(),
  };
}

/** Serializes the state as chunks to write in order. */
export function encodeState(state: ScrubState): Buffer[] {
  const { generation, table, counters, findings, absences } = state;
  const head = toJson({
    generation,
    rows: table.count,
    counters: [...counters],
    findings: [...findings],
    absences: [...absences],
  });
  const pieces = [Buffer.from(`${MAGIC}${STATE_VERSION}\n${head}\n`), ...table.pieces()];
  const hash = createHash('sha256');
  for (const piece of pieces) hash.update(piece);
  return [...pieces, hash.digest()];
}

export type DecodedState =
  | {
      readonly kind: 'state';
      readonly state: ScrubState;
      /** An older version must be migrated after its journal is replayed. */
      readonly version: number;
    }
  | { readonly kind: 'unusable'; readonly reason: string };

export function decodeState(bytes: Buffer): DecodedState {
  const firstEnd = bytes.subarray(0, 64).indexOf(NEWLINE);
  const first = bytes.toString('latin1', 0, Math.max(0, firstEnd));
  if (!first.startsWith(MAGIC))
    return unusable('the file is truncated or is not a scrub state file');
  const versionText = first.slice(MAGIC.length);
  const version = KNOWN_VERSIONS.find((number) => String(number) === versionText);
  if (version === undefined) {
    return unusable(
      `expected version ${KNOWN_VERSIONS.join(' or ')}, found ${JSON.stringify(versionText)}`,
    );
  }
  const end = bytes.length - DIGEST_BYTES;
  const digest = createHash('sha256')
    .update(bytes.subarray(0, Math.max(0, end)))
    .digest();
  if (end <= firstEnd || !digest.equals(bytes.subarray(end))) {
    return unusable('checksum mismatch: the file is truncated or corrupt');
  }
  const headEnd = bytes.indexOf(NEWLINE, firstEnd + 1);
  const head = tryJson(bytes.toString('utf8', firstEnd + 1, headEnd)) as StateHead | null;
  const rows = bytes.subarray(headEnd + 1, end);
  if (!head || rows.length !== head.rows * ROW_BYTES) {
    return unusable('the number of rows does not match the header');
  }
  const { generation, counters, findings, absences } = head;
  const table = new FileTable(rows);
  return {
    kind: 'state',
    version,
    state: {
      generation,
      table,
      counters: new Map(counters),
      findings: new Map(findings),
      absences: new Map(absences),
    },
  };
}

interface StateHead {
  readonly generation: number;
  readonly rows: number;
  readonly counters: [string, NodeCounters][];
  readonly findings: [string, OpenFinding[]][];
  /** The states of earlier releases lack this key, and those releases ignore it. */
  readonly absences?: [string, Absence[]][];
}

function unusable(reason: string): DecodedState {
  return { kind: 'unusable', reason };
}

/**
 * Migrates a version 1 state in place. Rekeys the findings by path, and merges the duplicates of
 * files that were stored under both key schemes.
 */
export function migrateState({ table, findings }: ScrubState): void {
  for (let row = 0; row < table.count; row++) migrateRow(table.rowBytes(row));
  const former = [...findings.values()].flat();
  findings.clear();
  for (const finding of former) {
    const key = keyOfPath(finding.node, finding.path)?.toString('hex');
    if (key === undefined) continue;
    const fileFindings = findings.get(key) ?? [];
    const twin = fileFindings.find((one) => isSameFinding(one, finding));
    const others = fileFindings.filter((one) => one !== twin);
    findings.set(key, [...others, twin ? mergeFindings(twin, finding) : finding]);
  }
}
