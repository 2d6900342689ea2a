import { DATA_LOSS } from '../../basics/next-command.js';
import { BEFORE_A_STOP } from '../../basics/stop-advice.js';
import { itemAt, sumOf } from '../../basics/lists.js';
import type { ComparisonEnd, PlacedPiece } from '../../operations/compare/compare.js';
import { damagedVerdict, missingCopy } from '../../policy/findings/copies.js';
import { legendOf, type Legend } from '../../policy/findings/finding.js';
import { type CompareVerdict, type ComparedSegment } from '../../policy/model/compare-verdict.js';
import {
  metadataCall,
  hasOption,
  renderCommand,
  optionsOf,
  valuesOf,
  type CommandCall,
} from '../../policy/common/command-call.js';
import { placeholderRangesIn, placeholderLines } from '../../policy/findings/placeholders.js';
import {
  inspectCommandLine,
  repairCommandLine,
  settleCommandLine,
  withDonors,
  diagnoseCommandLine,
} from '../command-line.js';
import { VERDICT_TERMS } from '../explanations/comparing.js';
import type { Page } from '../page.js';
import { unreachedText } from '../pages/seal-lines.js';
import { instructions, listEntry, suggestCommand, type Instruction } from '../prose.js';
import { renderResult } from '../result-page.js';
import { safeText } from '../../basics/safe-text.js';
import { BufferedTable, READABLE_RECORDS, Table, type Column } from '../table.js';
import { NeedsTable } from './needs-table.js';
import {
  compareRemarks,
  compareVerdict,
  overrunNodes,
  paintVerdict,
  SegmentNotes,
  SHOWN_VERDICTS,
  shownCounts,
  type ShownVerdict,
} from './compare-summary.js';
import type { Style } from '../style.js';
import { number, numberOr, count } from '../words.js';
import { labelOf } from '../labels.js';
import {
  filesToCopy,
  remoteRepairCall,
  stagingDirectoryOf,
  salvageCommands,
  type ExportSet,
} from '../../policy/digests/export-commands.js';
import { expiredSentences } from '../expiry-text.js';

const SEGMENT_COLUMNS: readonly Column[] = [
  { head: 'SEGMENT', title: true },
  { head: 'METADATA' },
  READABLE_RECORDS,
  { head: 'VERDICT' },
  { head: 'NODES', flexible: true, nodes: true },
];

const COPY_COLUMNS: readonly Column[] = [
  { head: 'SEGMENT', title: true },
  { head: 'NODE', flexible: true, nodes: true },
  { head: 'STATE' },
  { head: 'SEAL' },
  { head: 'FILES', align: 'right' },
  { head: 'RECORDS', align: 'right' },
  { head: 'BYTES', align: 'right' },
  { head: 'DIGEST' },
];

/** Digest prefix length in text output. JSON output has the full digests. */
const SHOWN_DIGEST = 8;

/** Explanations for the verdicts that fail a comparison. */
const LEGENDS: Readonly<Record<ShownVerdict, Legend | null>> = {
  ...VERDICT_TERMS,
  missing: missingCopy,
  damaged: damagedVerdict,
  // The table of needs explains an overrun.
  overrun: null,
  benign: null,
  identical: null,
};

export interface CompareReportOptions {
  /** Also show a line for each copy. */
  readonly copies: boolean;
  readonly hasMetadata: boolean;
  /** Whether the Raft state does not prove a segment's metadata. */
  readonly isUncertain?: (segment: string) => boolean;
  readonly hasExpired?: (segment: string) => boolean;
  /** The nodes are on other hosts, where only a plan can repair them. */
  readonly hasAgents?: boolean;
  /** Unique run ID, used in the file names of exported ranges. */
  readonly run: string;
}

/** Text output of `compare`: one streamed row per segment, then advice and totals. */
export class ComparisonPage implements Page<ComparedSegment, ComparisonEnd> {
  readonly #options: CompareReportOptions;
  readonly #call: CommandCall;
  readonly #style: Style;
  readonly #copies: BufferedTable;
  readonly #needs: NeedsTable;
  readonly #notes = new SegmentNotes();
  readonly #placeholders: ReturnType<typeof placeholderRangesIn> = [];
  #segments: Table | null = null;

  constructor(options: CompareReportOptions, call: CommandCall, style: Style) {
    this.#options = options;
    this.#call = call;
    this.#style = style;
    this.#copies = new BufferedTable(COPY_COLUMNS, style);
    this.#needs = new NeedsTable(style);
  }

  item(segment: ComparedSegment): string {
    if (this.#options.copies) for (const row of copyRows(segment)) this.#copies.add(row);
    const isUncertain = this.#options.isUncertain?.(segment.segment) === true;
    if (!this.#options.hasExpired?.(segment.segment)) this.#needs.add(segment, isUncertain);
    this.#notes.add(segment, isUncertain);
    this.#placeholders.push(...placeholderRangesIn(segment));
    this.#segments ??= new Table(SEGMENT_COLUMNS, this.#style);
    return this.#segments.add(
      segmentRow(segment, { hasMetadata: this.#options.hasMetadata, isUncertain }, this.#style),
    );
  }

  end(result: ComparisonEnd): string {
    const style = this.#style;
    const notes = this.#notes;
    const segments = this.#segments ? `${this.#segments.end()}\n` : '';
    const lines = [
      ...advice(shownCounts(result, notes)),
      ...expiredSentences(result),
      ...compareRemarks(result, notes),
      ...placeholderLines(this.#placeholders).map(safeText),
    ];
    const { hasAgents = false, run } = this.#options;
    const parts = {
      verdict: compareVerdict(result, notes, style),
      exceptions:
        lines.map((line) => listEntry('', line, style, 2)).join('') +
        unreachedText(result.unreached, style),
      next:
        nextText(result, notes, this.#call, style, hasAgents) +
        (hasAgents ? '' : renderExportSteps({ pieces: result.pieces, run }, this.#call, style)),
    };
    const tables = segments + this.#copies.end('\n') + this.#needs.end();
    return tables + renderResult(parts, { style });
  }
}

function segmentRow(
  segment: ComparedSegment,
  { hasMetadata, isUncertain }: { readonly hasMetadata: boolean; readonly isUncertain: boolean },
  style: Style,
) {
  const { copies } = segment;
  const overrun = overrunNodes(segment, isUncertain);
  const { verdict, nodes } =
    overrun.length > 0 ? { verdict: 'overrun' as const, nodes: overrun } : segment;
  const counts = [...copies.values()].map(({ records }) => records?.toString() ?? '-');

  return [
    segment.segment,
    hasMetadata ? controlText(segment) : '-',
    new Set(counts).size === 1 ? itemAt(counts, 0) : counts.join('/'),
    { text: labelOf(verdict), paint: paintVerdict(verdict, style) },
    nodes.length > 1 && nodes.length === copies.size ? `all ${nodes.length}` : nodes.join(' '),
  ];
}

function controlText({ control, unlisted }: ComparedSegment): string {
  if (control === null) return unlisted ? 'not listed' : 'unknown';
  return control.state === 'sealed' ? `sealed at ${control.length}` : 'active';
}

function copyRows({ segment, copies, control, offSeal }: ComparedSegment): string[][] {
  return [...copies].map(([node, copy]) => [
    segment,
    node,
    labelOf(copy.status) + (copy.fenced === true ? ', fenced' : ''),
    control?.state === 'sealed' ? (offSeal.includes(node) ? 'differs' : 'matches') : '',
    copy.status === 'missing' || copy.status === 'unreadable' ? '-' : number(copy.files.length),
    numberOr('-', copy.records),
    numberOr('-', copy.bytes),
    copy.digest?.slice(0, SHOWN_DIGEST) ?? '-',
  ]);
}

function advice(counts: Readonly<Record<ShownVerdict, number>>): string[] {
  return SHOWN_VERDICTS.filter((verdict) => counts[verdict] > 0).flatMap((verdict) => {
    const legend = LEGENDS[verdict];
    return legend ? legendOf(labelOf(verdict), legend) : [];
  });
}

/** Verdicts that a repair from other copies may resolve. */
const REPAIRABLE: readonly CompareVerdict[] = ['damaged', 'missing', 'empty', 'lagging', 'content'];

/** Renders the suggested follow-up commands. */
function nextText(
  result: ComparisonEnd,
  notes: SegmentNotes,
  call: CommandCall,
  style: Style,
  hasAgents: boolean,
): string {
  const { unknownNodes, summary } = result;
  const isFound = (verdict: CompareVerdict): boolean =>
    summary.verdicts[verdict] > (verdict === 'lagging' ? notes.activeLagging : 0);
  if (hasAgents) {
    const needsPlan = notes.needsSettle || [...REPAIRABLE, ...CORRUPT_VERDICTS].some(isFound);
    const line = diagnoseCommandLine(call, [{ flag: '--plan-out', value: 'plan.json' }]);
    return suggestCommand('To plan a repair', needsPlan ? line : null, style);
  }
  const metadataLine =
    summary.control === 'unavailable' ? renderCommand(metadataCall([...notes.nodes])) : null;
  const callWithDonors = withDonors(call, unknownNodes);
  const inspectLine =
    hasOption(call, '--node') && CORRUPT_VERDICTS.some(isFound) ? inspectCommandLine(call) : null;
  const repairLine = REPAIRABLE.some(isFound) ? repairCommandLine(callWithDonors) : null;
  const settleLine = notes.needsSettle ? settleCommandLine(callWithDonors) : null;
  return (
    suggestCommand('To fetch a file for --metadata from a running node', metadataLine, style) +
    suggestCommand('To inspect the corruption', inspectLine, style) +
    suggestCommand('To preview a repair', repairLine, style) +
    suggestCommand('To settle, first as a dry run', settleLine, style)
  );
}

const CORRUPT_VERDICTS: readonly CompareVerdict[] = ['damaged', 'trailing_garbage'];

/** Maximum number of exported ranges per node in text output. JSON output lists them all. */
const SHOWN_EXPORTS = 10;

interface ExportsToShow extends ExportSet {
  readonly pieces: readonly PlacedPiece[];
}

/** Renders the steps of a cross-host repair: export ranges, copy them, and repair each target. */
function renderExportSteps(
  { pieces, run }: ExportsToShow,
  call: CommandCall,
  style: Style,
): string {
  const byNode = [...Map.groupBy(pieces, (piece) => piece.for)];
  const shownExports = byNode.flatMap(([, group]) => group.slice(0, SHOWN_EXPORTS));
  const exports = [...Map.groupBy(shownExports, (piece) => piece.from)].map(([from, group]) => ({
    text: `On ${from}, export the records that other replicas need:`,
    lines: salvageCommands({ pieces: group, run }).map(renderCommand),
  }));
  const repairs = byNode.flatMap(([node, group]) =>
    repairSteps(node, { pieces: group, run }, call),
  );
  return instructions([...exports, ...repairs], style);
}

function repairSteps(
  node: string,
  { pieces, run }: ExportsToShow,
  call: CommandCall,
): Instruction[] {
  const shownExports = pieces.slice(0, SHOWN_EXPORTS);
  const records = sumOf(pieces, (piece) => piece.records);
  const bytes = sumOf(pieces, (piece) => piece.bytes);
  const rest = pieces.length - shownExports.length;
  const more =
    rest > 0 ? ` Only the first ${SHOWN_EXPORTS} ranges are shown; --json lists all.` : '';
  const root = itemAt(pieces, 0).logRoot;
  // Pass --metadata explicitly, because the target host does not have this cluster file.
  const metadata = optionsOf('--metadata', valuesOf(call, '--metadata'));
  const conflicts = shownExports.some(({ reason }) => reason === 'differs')
    ? `${node} has conflicting versions of some records. repair lists the conflicts. ` +
      `${DATA_LOSS}--prefer keeps the version of one node or donor, and discards the others. `
    : '';
  const repairs = [...Map.groupBy(shownExports, (piece) => piece.segment)].map(([segment, group]) =>
    renderCommand(remoteRepairCall({ node, root, segment, pieces: group, run }, metadata)),
  );
  const purpose = `To repair ${node}, copy ${count(records, 'record')} (${count(bytes, 'byte')}) from other hosts.${more}`;
  const files = filesToCopy({ pieces: shownExports, run }, metadata).map(safeText);
  return [
    {
      text: `${purpose} On its host:`,
      lines: [renderCommand(['mkdir', '-p', stagingDirectoryOf(root)])],
    },
    { text: 'Copy these files into that directory:', lines: files },
    {
      text: `${conflicts}The repair cannot change a running node. ${BEFORE_A_STOP}. To preview the repair on its host:`,
      lines: repairs,
    },
  ];
}
