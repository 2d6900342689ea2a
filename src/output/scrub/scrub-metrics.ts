import type { ScrubResult } from '../../operations/scrub/scrub-result.js';
import { SCRUB_KINDS } from '../../policy/segment/findings/in-sealed-file.js';
import { timesFound, type NodeCounters } from '../../policy/scrub/counters.js';

/** Facts about a finished run that are not part of the scrub result. */
export interface RunEnd {
  readonly exitCode: number;
  readonly version: string;
  readonly endedMs: number;
}

type Labels = Readonly<Record<string, string>>;
/** A `null` value means unknown. The sample is then omitted instead of reported as 0. */
type Sample = readonly [labels: Labels, value: number | null];

/**
 * Renders metrics in the Prometheus text format, without timestamps. Never change the HELP texts:
 * the exporter drops a metric whose HELP differs between files.
 *
 * @param countersOf returns a node's cumulative counters.
 */
export function renderScrubMetrics(
  result: ScrubResult,
  countersOf: (node: string) => NodeCounters,
  end: RunEnd,
): string {
  const nodes = result.nodes.map((node) => ({
    ...node,
    labels: { node: node.node },
    counters: countersOf(node.node),
    open: result.findings.filter((finding) => finding.node === node.node),
  }));
  return [...checkFamilies(nodes), ...fileFamilies(nodes), ...runFamilies(nodes, result, end)].join(
    '',
  );
}

type NodeState = ScrubResult['nodes'][number] & {
  readonly labels: { readonly node: string };
  readonly counters: NodeCounters;
  readonly open: ScrubResult['findings'];
};

function samplerOf(nodes: readonly NodeState[]) {
  return (value: (node: NodeState) => number | null): Sample[] =>
    nodes.map((node) => [node.labels, value(node)]);
}

function checkFamilies(nodes: readonly NodeState[]): string[] {
  const byNode = samplerOf(nodes);
  const byKind = (value: (node: NodeState, kind: string) => number | null): Sample[] =>
    nodes.flatMap((node) =>
      SCRUB_KINDS.map((kind): Sample => [{ ...node.labels, kind }, value(node, kind)]),
    );
  return [
    counter(
      'checked_bytes_total',
      'Bytes of sealed files that were checked.',
      byNode(({ counters }) => counters.checkedBytes),
    ),
    counter(
      'checked_files_total',
      'Checks of sealed files.',
      byNode(({ counters }) => counters.checkedFiles),
    ),
    gauge(
      'findings',
      'Unresolved findings.',
      byKind(({ open, counters }, kind) =>
        counters.checkedFiles === 0 ? null : open.filter((one) => one.kind === kind).length,
      ),
    ),
    counter(
      'findings_total',
      'New findings.',
      byKind(({ counters }, kind) => timesFound(counters, kind)),
    ),
    gauge(
      'oldest_check_timestamp_seconds',
      'Time of the oldest check among the sealed files that were checked.',
      byNode(({ oldestCheck }) => seconds(oldestCheck === null ? null : Date.parse(oldestCheck))),
    ),
  ];
}

function fileFamilies(nodes: readonly NodeState[]): string[] {
  const byNode = samplerOf(nodes);
  return [
    gauge(
      'never_checked_files',
      'Sealed files that were never checked.',
      byNode(({ listed, neverChecked }) => (listed ? neverChecked : null)),
    ),
    gauge(
      'known_files',
      'Sealed files.',
      byNode(({ listed, filesKnown }) => (listed ? filesKnown : null)),
    ),
    gauge(
      'known_bytes',
      'Bytes of sealed files.',
      byNode(({ listed, bytesKnown }) => (listed ? bytesKnown : null)),
    ),
    gauge(
      'unsealed_files',
      'Files skipped because they are not known to be sealed.',
      byNode(({ filesUnsealed }) => filesUnsealed),
    ),
    gauge(
      'unsealed_bytes',
      'Bytes in skipped files.',
      byNode(({ bytesUnsealed }) => bytesUnsealed),
    ),
    gauge(
      'doubtful_files',
      'Skipped files that may be sealed, because no metadata lists them as active.',
      byNode(({ filesDoubtful }) => filesDoubtful),
    ),
  ];
}

function runFamilies(
  nodes: readonly NodeState[],
  result: ScrubResult,
  { exitCode, version, endedMs }: RunEnd,
): string[] {
  const byNode = samplerOf(nodes);
  return [
    gauge(
      'last_run_timestamp_seconds',
      'Time at which the last run ended.',
      byNode(() => seconds(endedMs)),
    ),
    gauge(
      'last_success_timestamp_seconds',
      'Time of the last run that completed without read errors.',
      // Ignore a future timestamp, which was recorded while the clock was ahead.
      byNode(({ counters: { lastSuccessMs } }) =>
        seconds(lastSuccessMs !== null && lastSuccessMs <= endedMs ? lastSuccessMs : null),
      ),
    ),
    gauge(
      'last_run_duration_seconds',
      'Duration of the last run.',
      byNode(() => result.elapsedMs / 1000),
    ),
    gauge(
      'last_run_exit_code',
      'Exit code of the last run.',
      byNode(() => exitCode),
    ),
    gauge(
      'rate_limit_bytes_per_second',
      'Read rate limit in bytes per second.',
      byNode(() => result.pass.bytesPerSecond),
    ),
    gauge(
      'pass_estimate_seconds',
      'Estimated duration of a full pass at the rate limit.',
      byNode(({ listed, bytesKnown }) =>
        listed ? Math.ceil(bytesKnown / result.pass.bytesPerSecond) : null,
      ),
    ),
    gauge(
      'goal_seconds',
      'Target interval between checks of each sealed file.',
      byNode(() => result.pass.goalSeconds),
    ),
    family(
      'malachi_build_info',
      'gauge',
      'Version of the malachi command-line tool.',
      nodes.map(({ labels }) => [{ ...labels, version }, 1]),
    ),
  ];
}

function counter(name: string, help: string, samples: readonly Sample[]): string {
  return family(`malachi_scrub_${name}`, 'counter', help, samples);
}

function gauge(name: string, help: string, samples: readonly Sample[]): string {
  return family(`malachi_scrub_${name}`, 'gauge', help, samples);
}

function family(
  name: string,
  type: 'counter' | 'gauge',
  help: string,
  samples: readonly Sample[],
): string {
  const lines = samples
    .filter(([, value]) => value !== null)
    .map(([labels, value]) => `${name}{${labelText(labels)}} ${value}\n`);
  if (lines.length === 0) return '';
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join('')}`;
}

function labelText(labels: Labels): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${escapeLabel(value)}"`)
    .join(',');
}

function escapeLabel(value: string): string {
  return value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}

function seconds(ms: number | null): number | null {
  return ms === null ? null : ms / 1000;
}
