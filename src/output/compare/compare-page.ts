import { DATA_LOSS } from '../../basics/next-command.js';
import { BEFORE_A_STOP } from '../../basics/stop-advice.js';
import { itemAt, sumOf } from '../../basics/lists.js';
import type { ComparisonEnd, PlacedPiece } from '../../operations/compare/compare.js';
import {
  sealedRecordsIn,
  type ComparedSegment,
} from '../../policy/segment/model/compare-verdict.js';
import {
  metadataCall,
  renderCommand,
  optionsOf,
  valuesOf,
  type CommandCall,
} from '../../policy/commands/command-call.js';
import {
  placeholderRangesIn,
  placeholderLines,
} from '../../policy/segment/findings/placeholders.js';
import type { Page } from '../page.js';
import { unreachedText } from '../pages/seal-lines.js';
import { instructions, listEntry, type Instruction } from '../prose.js';
import { renderResult } from '../result-page.js';
import { safeText } from '../../basics/safe-text.js';
import { offer, type Candidate } from '../../policy/commands/candidate.js';
import { diagnosisAfterCall, planningAfterCall } from '../../policy/commands/diagnose-call.js';
import { BufferedTable, READABLE_RECORDS, Table, type Column } from '../table.js';
import { NeedsTable } from './needs-table.js';
import { compareRemarks, compareVerdict, SegmentNotes } from './compare-summary.js';
import {
  paintFailure,
  paintVerdict,
  shownVerdicts,
  stateInPlaceOfVerdict,
  type StateInPlaceOfVerdict,
} from './shown-verdict.js';
import type { Style } from '../style.js';
import { number, numberOr, count } from '../words.js';
import { labelOf } from '../labels.js';
import {
  filesToCopy,
  fileToCopyText,
  remoteRepairCall,
  stagingDirectoryOf,
  salvageCommands,
  type ExportSet,
} from '../../policy/segment/digests/export-commands.js';
import { expiredSentences } from '../expiry-text.js';
import { deletedTopicSentences } from '../deleted-topic-text.js';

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
    const replacement = stateInPlaceOfVerdict(segment, isUncertain);
    this.#notes.add(segment, isUncertain, replacement?.state);
    this.#placeholders.push(...placeholderRangesIn(segment));
    this.#segments ??= new Table(SEGMENT_COLUMNS, this.#style);
    return this.#segments.add(
      segmentRow(segment, replacement, this.#options.hasMetadata, this.#style),
    );
  }

  end(result: ComparisonEnd): string {
    const style = this.#style;
    const notes = this.#notes;
    const segments = this.#segments ? `${this.#segments.end()}\n` : '';
    const lines = [
      ...shownVerdicts(result, notes.replacements, style).flatMap(({ legend }) => legend ?? []),
      ...expiredSentences(result),
      ...deletedTopicSentences(result),
      ...compareRemarks(result, notes),
      ...placeholderLines(this.#placeholders).map(safeText),
    ];
    const { hasAgents = false, run } = this.#options;
    const parts = {
      verdict: compareVerdict(result, notes, style),
      exceptions:
        lines.map((line) => listEntry('', line, style, 2)).join('') +
        unreachedText(result.unreached, style),
      errors: result.errors,
      next: nextSteps(result, notes, this.#call),
      steps: hasAgents ? '' : renderExportSteps({ pieces: result.pieces, run }, this.#call, style),
    };
    const tables = segments + this.#copies.end('\n') + this.#needs.end();
    return tables + renderResult(parts, { style });
  }
}

function segmentRow(
  segment: ComparedSegment,
  replacement: StateInPlaceOfVerdict | null,
  hasMetadata: boolean,
  style: Style,
) {
  const { copies, verdict } = segment;
  const { nodes } = replacement ?? segment;
  const counts = [...copies.values()].map(({ records }) => records?.toString() ?? '-');

  return [
    segment.segment,
    hasMetadata ? controlText(segment) : '-',
    new Set(counts).size === 1 ? itemAt(counts, 0) : counts.join('/'),
    replacement
      ? { text: replacement.state.word, paint: paintFailure(replacement.state, style) }
      : { text: labelOf(verdict), paint: paintVerdict(verdict, style) },
    nodes.length > 1 && nodes.length === copies.size ? `all ${nodes.length}` : nodes.join(' '),
  ];
}

function controlText({ control, unlisted }: ComparedSegment): string {
  if (control === null) return unlisted ? 'not listed' : 'unknown';
  if (control.state === 'active') return 'active';
  return control.lost ? `sealed with ${sealedRecordsIn(control)}` : `sealed at ${control.length}`;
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

/** A comparison does not show what to do, so every finding leads to `diagnose`. */
function nextSteps(
  { summary }: ComparisonEnd,
  { nodes, needsRepair }: SegmentNotes,
  call: CommandCall,
): Candidate[] {
  if (summary.passed) return [];

  const planning = needsRepair ? planningAfterCall(call) : null;
  const diagnosis = planning
    ? offer('To plan a repair:', planning)
    : offer('To find out what to do:', diagnosisAfterCall(call));
  if (summary.control !== 'unavailable') return [diagnosis];

  const fetch = metadataCall([...nodes]);
  return [offer('To fetch a file for --metadata from a running node:', fetch), diagnosis];
}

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
  const files = filesToCopy({ pieces: shownExports, run }, metadata)
    .map(fileToCopyText)
    .map(safeText);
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
