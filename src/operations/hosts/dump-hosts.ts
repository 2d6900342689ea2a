/* `dump` on several hosts, one after the other. Only the matching records cross the network. */
import * as v from 'valibot';
import { dirname } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import { readStoredRecord, type StoredRecord } from '../../format/frame/stored-record.js';
import { memorySource, readBytes } from '../../format/scan/byte-source.js';
import { BLOCK_BYTES } from '../../policy/advice/plan/plan.js';
import { ownPath, type Agent, type Procedure } from '../../remote/agent/agent.js';
import { decodeJson, encodeJson, protocolError } from '../../remote/transport/frames.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import {
  hostProblem,
  onEachHost,
  problemsAmong,
  valuesAmong,
} from '../../remote/transport/hosts.js';
import type { DumpedRecords, DumpOptions } from '../dump/dump-file.js';
import { NOTHING_DUMPED, dumpSteps, forEachGroup, type DumpEnd } from '../dump/dump.js';
import { recordFilterOf, type RecordQuery } from '../dump/record-filter.js';
import {
  selectFiles,
  type DumpScope,
  type FileSelection,
  type SelectionOptions,
} from '../dump/select-files.js';
import { gapOn, pathOn, problemOn, type Place } from './places.js';
import {
  amount,
  big,
  declaredLosses,
  fileDamage,
  flag,
  gaps,
  problems,
  shaped,
  skippedFolders,
  text,
  texts,
} from './schemas.js';
import { scanProblemsOn } from './unread-folders.js';
import { validated } from '../../remote/plan-schema.js';

export interface DumpRequest
  extends SelectionOptions, RecordQuery, Pick<DumpOptions, 'fromOffset' | 'reverse'> {
  readonly limit: number | null;
}

interface HostSelection extends Omit<FileSelection, 'files' | 'labels'> {
  readonly isLogDirectory: boolean;
  /** Each segment directory with its label. */
  readonly labels: readonly (readonly [string, string])[];
}

const selection = v.object({ topics: texts, ignoreFormat: v.optional(flag) });
const dumpedFile = v.object({ path: text, segment: text });

export const selectProcedure: Procedure<SelectionOptions, HostSelection> = {
  name: 'select-files',
  isReadOnly: true,
  request: shaped(selection),
  response: shaped(
    v.object({
      isLogDirectory: flag,
      labels: v.array(v.tuple([text, text])),
      absentTopics: texts,
      unidentified: texts,
      ignored: texts,
      unreadFolders: skippedFolders,
      problems,
    }),
  ),
  run: (agent, options) => {
    const { files, labels, ...notes } = selectFiles(agent.disk, ownPath(agent), options);
    const all = labels ?? new Map(files.map(({ path, segment }) => [dirname(path), segment]));
    return Promise.resolve({ ...notes, isLogDirectory: labels !== null, labels: [...all] });
  },
};

export const dumpProcedure: Procedure<DumpRequest, DumpEnd> = {
  name: 'dump',
  isReadOnly: true,
  request: shaped(
    v.object({
      ...selection.entries,
      keys: texts,
      since: v.nullable(big),
      until: v.nullable(big),
      fromOffset: big,
      reverse: flag,
      limit: v.nullable(amount),
    }),
  ),
  response: shaped(
    v.object({
      records: amount,
      damages: v.array(fileDamage),
      gaps,
      lost: declaredLosses,
      errors: problems,
    }),
  ),
  // Each block is printed before the next one is accepted.
  maxBlockBytes: Infinity,
  run: async (agent, request) => {
    const { files } = selectFiles(agent.disk, ownPath(agent), request);
    const options = { ...request, filter: recordFilterOf(request) };
    const steps = dumpSteps(agent.disk, files, { ...options, limit: request.limit ?? Infinity });
    const end = await forEachGroup(steps, (records) =>
      sendRecords(agent, records).then(() => true),
    );
    return end ?? NOTHING_DUMPED;
  },
};

const LENGTH_BYTES = 4;

/** A block is a list of length-prefixed parts: the file as JSON, and then the frame of each record. */
async function sendRecords(agent: Agent, { file, source, records }: DumpedRecords): Promise<void> {
  let frames: Buffer[] = [];
  let bytes = 0;
  const flush = async (): Promise<void> => {
    const head = withLength(encodeJson({ path: file.path, segment: file.segment }));
    if (frames.length > 0) await agent.send(Buffer.concat([head, ...frames]));
    [frames, bytes] = [[], 0];
  };
  for (const record of records) {
    frames.push(withLength(readBytes(source, record.position, record.bytes)));
    bytes += record.bytes;
    if (bytes >= BLOCK_BYTES) await flush();
  }
  await flush();
}

function withLength(part: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(LENGTH_BYTES + part.length);
  bytes.writeUInt32BE(part.length);
  bytes.set(part, LENGTH_BYTES);
  return bytes;
}

function decodeRecords(host: Host, bytes: Uint8Array): DumpedRecords {
  const block = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const endOf = (at: number): number => {
    const end = at + LENGTH_BYTES > block.length ? NaN : at + LENGTH_BYTES + block.readUInt32BE(at);
    if (end <= block.length) return end;
    throw protocolError('a truncated record');
  };
  const file = validated(
    dumpedFile,
    decodeJson(block.subarray(LENGTH_BYTES, endOf(0))),
    protocolError,
  );
  const source = memorySource(block);
  const records: StoredRecord[] = [];
  for (let at = endOf(0); at < block.length; at = endOf(at)) {
    const record = readStoredRecord(source, at + LENGTH_BYTES, endOf(at));
    if (!record) throw protocolError('an invalid record');
    records.push(record);
  }
  return { file: { ...file, path: pathOn(host, file.path) }, source, records };
}

/** Selects the files of every place. `places` omits the hosts that failed, which are in `problems`. */
export async function selectOnHosts(
  controller: Controller,
  places: readonly Place[],
  options: SelectionOptions,
): Promise<DumpScope & { readonly places: readonly Place[] }> {
  const outcomes = await onEachHost(controller, { label: 'Listing' }, places, async ({ host }) => ({
    ...(await host.call(selectProcedure, options)),
    host,
  }));
  const selections = valuesAmong(outcomes);
  const isSingle = places.length === 1;
  const isOnlyPlaceOf = ({ name }: Host): boolean =>
    places.filter(({ host }) => host.name === name).length === 1;
  const labels = selections.flatMap(({ host, labels }) =>
    labels.map(([directory, label]) => {
      const name = host.isRemote && isOnlyPlaceOf(host) ? label : directory;
      return [pathOn(host, directory), isSingle ? label : pathOn(host, name)] as const;
    }),
  );
  return {
    places: selections,
    labels: isSingle && selections[0]?.isLogDirectory !== true ? null : new Map(labels),
    absentTopics: options.topics.filter(
      (topic) =>
        selections.length === places.length &&
        selections.every(({ absentTopics }) => absentTopics.includes(topic)),
    ),
    unidentified: selections.flatMap(({ host, unidentified }) =>
      unidentified.map((path) => pathOn(host, path)),
    ),
    ignored: selections.flatMap(({ host, ignored }) => ignored.map((path) => pathOn(host, path))),
    problems: [
      ...selections.flatMap(({ host, problems, unreadFolders }) =>
        scanProblemsOn(host, problems, unreadFolders),
      ),
      ...problemsAmong(outcomes),
    ],
  };
}

/** Thrown through the connection, to stop the host when nobody reads the output. */
class ReaderGone extends Error {}

/**
 * @param write resolves to `false` to stop the dump.
 * @returns `null` if `write` stopped the dump.
 */
export async function dumpHosts(
  places: readonly Place[],
  request: DumpRequest,
  write: (records: DumpedRecords) => Promise<boolean>,
): Promise<DumpEnd | null> {
  const ends: DumpEnd[] = [];
  const written = (): number => sumOf(ends, ({ records }) => records);
  for (const { host } of request.reverse ? places.toReversed() : places) {
    const limit = request.limit === null ? null : request.limit - written();
    if (limit === 0) break;
    const end = await dumpHost(host, { ...request, limit }, write);
    if (!end) return null;
    ends.push(end);
  }
  return {
    records: written(),
    damages: ends.flatMap(({ damages }) => damages),
    gaps: ends.flatMap(({ gaps }) => gaps),
    lost: ends.flatMap(({ lost }) => lost),
    errors: ends.flatMap(({ errors }) => errors),
  };
}

async function dumpHost(
  host: Host,
  request: DumpRequest,
  write: (records: DumpedRecords) => Promise<boolean>,
): Promise<DumpEnd | null> {
  let records = 0;
  const receive = async (bytes: Uint8Array): Promise<void> => {
    const group = decodeRecords(host, bytes);
    records += [...group.records].length;
    if (!(await write(group))) throw new ReaderGone();
  };
  try {
    const { damages, gaps, lost, errors } = await host.call(dumpProcedure, request, { receive });
    return {
      records,
      damages: damages.map((damage) => ({ ...damage, path: pathOn(host, damage.path) })),
      gaps: gaps.map((gap) => gapOn(host, gap)),
      lost: lost.map((loss) => ({ ...loss, path: pathOn(host, loss.path) })),
      errors: errors.map((error) => problemOn(host, error)),
    };
  } catch (error) {
    if (error instanceof ReaderGone) return null;
    return { ...NOTHING_DUMPED, records, errors: [hostProblem(host, error)] };
  }
}
