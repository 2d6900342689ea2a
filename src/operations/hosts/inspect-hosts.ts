/* `inspect` on several hosts at once. Only the reports cross the network. */
import * as v from 'valibot';
import { readAnswer, type AnswerStream } from '../../engine/runtime/stream.js';
import type { FileReport } from '../../engine/reading/inspect-file.js';
import { ownPath, type Procedure } from '../../remote/agent/agent.js';
import { decodeJson, encodeJson, protocolError } from '../../remote/transport/frames.js';
import type { Controller } from '../../remote/transport/host.js';
import { onEachHost, problemsAmong, valuesAmong } from '../../remote/transport/hosts.js';
import {
  emptySummary,
  inspectStream,
  type InspectionEnd,
  type InspectOptions,
} from '../inspect/inspect.js';
import { TopicTotals } from '../inspect/topic-totals.js';
import { gapOn, pathOn, type Place } from './places.js';
import { folderOn, scanProblemsOn } from './unread-folders.js';
import {
  amount,
  declaredLosses,
  fileReport,
  flag,
  gaps,
  problems,
  shaped,
  skippedFolders,
  text,
} from './schemas.js';
import { validated } from '../../remote/plan-schema.js';

const REPORTS_PER_BLOCK = 256;
const SUMMARY_KEYS = Object.keys(emptySummary()) as (keyof InspectionEnd['summary'])[];
const reportBlock = v.array(fileReport);

export const inspectProcedure: Procedure<InspectOptions, InspectionEnd> = {
  name: 'inspect',
  isReadOnly: true,
  request: shaped(
    v.object({
      ...v.entriesFromList(['map', 'hex', 'byTopic', 'ignoreFormat'], v.optional(flag)),
      preallocBytes: v.optional(amount),
      rules: v.optional(text),
    }),
  ),
  response: shaped(
    v.object({
      gaps,
      declaredGaps: v.optional(declaredLosses),
      errors: problems,
      ignoredFiles: v.optional(v.array(v.string())),
      unreadFolders: v.optional(skippedFolders),
      unsearchedDirectories: v.optional(v.array(v.string())),
      summary: v.object(v.entriesFromList(SUMMARY_KEYS, amount)),
    }),
  ),
  // The controller keeps the reports in memory. This is enough for a million files.
  maxBlockBytes: 2 ** 30,
  run: async (agent, options) => {
    const reports: FileReport[] = [];
    const flush = () => agent.send(encodeJson(reports.splice(0)));
    const stream = inspectStream(agent.disk, [ownPath(agent)], options, agent.runner);
    const end = await readAnswer(stream, async (report) => {
      if (reports.push(report) === REPORTS_PER_BLOCK) await flush();
    });
    await flush();
    return end;
  },
};

/** Like `inspectStream`, in the order of the places. A host that fails is reported in `errors`. */
export async function* inspectHosts(
  controller: Controller,
  places: readonly Place[],
  { byTopic, ...options }: InspectOptions,
): AnswerStream<FileReport, InspectionEnd> {
  const outcomes = await onEachHost(controller, { label: 'Scanning' }, places, async ({ host }) => {
    // The reports stay encoded until they are printed, which takes far less memory.
    const blocks: Buffer[] = [];
    let isComplete = false;
    const receive = (bytes: Uint8Array): void => {
      if (isComplete) throw protocolError('a block after the last report');
      isComplete =
        validated(reportBlock, decodeJson(bytes), protocolError).length < REPORTS_PER_BLOCK;
      blocks.push(Buffer.from(bytes));
    };
    const restart = (): void => {
      blocks.length = 0;
      isComplete = false;
    };
    const end = await host.call(inspectProcedure, options, { receive, restart });
    return { host, blocks, end };
  });
  const results = valuesAmong(outcomes);
  const topics = new TopicTotals();
  const summary = emptySummary();
  for (const { host, blocks, end } of results) {
    for (const block of blocks)
      for (const report of decodeJson(block) as FileReport[]) {
        const located = { ...report, path: pathOn(host, report.path) };
        topics.add(located);
        yield located;
      }
    for (const key of Object.keys(summary) as (keyof typeof summary)[])
      summary[key] += end.summary[key];
  }
  const pathsIn = (key: 'ignoredFiles' | 'unsearchedDirectories'): string[] =>
    results.flatMap(({ host, end }) => (end[key] ?? []).map((path) => pathOn(host, path)));
  const ignoredFiles = pathsIn('ignoredFiles');
  const unsearchedDirectories = pathsIn('unsearchedDirectories');
  const unreadFolders = results.flatMap(({ host, end }) =>
    (end.unreadFolders ?? []).map((folder) => folderOn(host, folder)),
  );
  const declaredGaps = results.flatMap(({ host, end }) =>
    (end.declaredGaps ?? []).map((loss) => ({ ...loss, path: pathOn(host, loss.path) })),
  );
  return {
    ...(unreadFolders.length > 0 && { unreadFolders }),
    ...(unsearchedDirectories.length > 0 && { unsearchedDirectories }),
    ...(ignoredFiles.length > 0 && { ignoredFiles }),
    gaps: results.flatMap(({ host, end }) => end.gaps.map((gap) => gapOn(host, gap))),
    ...(declaredGaps.length > 0 && { declaredGaps }),
    errors: [
      ...results.flatMap(({ host, end }) => scanProblemsOn(host, end.errors, end.unreadFolders)),
      ...problemsAmong(outcomes),
    ],
    ...(byTopic === true && { topics: topics.sorted() }),
    summary,
  };
}
