import { basename, dirname, relative, resolve } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import { absolutePath } from '../../basics/paths.js';
import { safeText } from '../../basics/safe-text.js';
import type { FileReport } from '../../engine/reading/inspect-file.js';
import {
  isMisnamed,
  isSegmentName,
  originalSegmentOf,
  parseLogName,
} from '../../format/layout/names.js';
import { hasFinding, type InspectionEnd } from '../../operations/inspect/inspect.js';
import type { TopicTotal } from '../../operations/inspect/topic-totals.js';
import { renderCommand } from '../../policy/common/command-call.js';
import { hasRecordsAfterCorruption } from '../../policy/findings/files.js';
import { displayName } from '../../policy/findings/finding.js';
import { FILE_FINDINGS, FILE_FINDING_KEYS, findingsIn } from '../../policy/findings/kinds.js';
import { placeholderLines, type PlaceholderRange } from '../../policy/findings/placeholders.js';
import { inputsOf, planTargetsCommandLine } from '../command-line.js';
import type { RunView } from '../page.js';
import { breakdown, paragraph, paragraphs, suggestCommands } from '../prose.js';
import { renderStreamEnd } from '../result-page.js';
import { salvageLine, type RenderCall } from '../salvage-line.js';
import type { Style } from '../style.js';
import { FILE_COLUMNS, renderTable, type Cell, type Column } from '../table.js';
import {
  abbreviateDistinct,
  count,
  ignoredFilesRemarks,
  number,
  sentenceList,
  shortList,
} from '../words.js';
import {
  describeFinding,
  mayBeUnrelated,
  paintState,
  renderFindings,
  renderGap,
  type DescribedFinding,
} from './inspect-finding.js';
import { RootTables } from './root-tables.js';
import { SEARCH_LIMIT } from '../../policy/naming/unread-folders.js';
import { SHOWN_ITEMS, shortened, shortenedLines } from '../long-lists.js';

const COLUMNS: readonly Column[] = [
  ...FILE_COLUMNS,
  { head: 'STATE' },
  { group: 'READABLE', head: 'RECORDS', align: 'right' },
  { group: 'READABLE', head: 'VALID BYTES', align: 'right' },
  { head: 'TAIL BYTES', align: 'right' },
];

const TOPIC_COLUMNS: readonly Column[] = [
  { head: 'TOPIC', flexible: true },
  { head: 'SEGMENTS', align: 'right' },
  { head: 'RECORDS', align: 'right' },
  { head: 'VALID BYTES', align: 'right' },
  { head: 'FILE BYTES', align: 'right' },
];

/** `lacksMetadata` is set if `diagnose` would find no metadata for the same operands. */
type InspectionView = RunView & { readonly lacksMetadata?: boolean };

/** Text output of `inspect`: a table per log directory, a paragraph per finding, the totals and one next step. */
export class InspectionPage {
  readonly #view: InspectionView;
  readonly #operands: ReadonlySet<string>;
  readonly #salvageDirectory: () => string;
  readonly #render: RenderCall;
  readonly #tables: RootTables<FileReport> | null;
  readonly #mapped: FileReport[] = [];
  readonly #placeholders: PlaceholderRange[] = [];
  readonly #findings: DescribedFinding[] = [];
  /** The segments with missing or corrupt records that must come from another copy. */
  readonly #toRepair = new Set<string>();
  readonly #salvageLines: string[] = [];
  readonly #toReindex: string[] = [];
  /** The files whose only finding is a torn tail that every server release discards. */
  readonly #toRecover: string[] = [];
  /** The directories such as `orders-r0-s0.bak` that have a finding. */
  readonly #savedCopies = new Set<string>();
  #hasSegments = false;
  readonly #roots = new Set<string>();
  /** Whether an operand is a file or a copy, which `diagnose` does not accept. */
  #hasPartialOperand = false;

  /**
   * @param salvageDirectory returns the directory for salvaged files.
   * @param listsFiles whether to print a row for each file.
   */
  constructor(
    view: InspectionView,
    salvageDirectory: () => string,
    listsFiles = true,
    render: RenderCall = renderCommand,
  ) {
    const { call, style } = view;
    this.#view = view;
    this.#render = render;
    this.#operands = new Set(call.operands?.map((path) => resolve(path)));
    this.#salvageDirectory = salvageDirectory;
    this.#tables = listsFiles ? new RootTables(COLUMNS, (file) => rowOf(file, style), style) : null;
  }

  /** A hidden file still decides whether the sizes need a check. */
  omit(file: FileReport): void {
    this.#addPlace(file);
  }

  #addPlace(file: FileReport): void {
    const isCopy = isSegmentName(file.segment);
    if (isCopy) this.#hasSegments = true;
    // Only the last file of a copy is recovered.
    const torn = this.#toRecover.at(-1);
    if (torn !== undefined && isCopy && dirname(torn) === dirname(file.path)) this.#toRecover.pop();
    const path = absolutePath(file.path);
    const copy = dirname(path);
    this.#hasPartialOperand ||= this.#operands.has(path) || this.#operands.has(copy);
    this.#roots.add(dirname(copy));
  }

  item(file: FileReport): string {
    this.#addPlace(file);
    if (file.map) this.#mapped.push(file);
    for (const range of file.filled ?? [])
      this.#placeholders.push({ segment: file.segment, ...range });
    if (hasFinding(file) || file.otherRules) this.#addFinding(file);
    return this.#tables ? this.#tables.add(file) : '';
  }

  #addFinding(file: FileReport): void {
    this.#findings.push(describeFinding(file, this.#view.style));
    if (mayBeUnrelated(file)) return;
    if (originalSegmentOf(file.segment) !== null) this.#savedCopies.add(file.segment);
    const remedies = findingsIn(file).map((kind) => kind.remedy(file));
    if (remedies.includes('repair')) this.#toRepair.add(file.segment);
    if (remedies.includes('reindex')) this.#toReindex.push(file.path);
    const isDiscarded = file.action === 'discard_tail' && !file.otherRules;
    if (isDiscarded && remedies.every((remedy) => remedy === null)) this.#toRecover.push(file.path);
    if (hasRecordsAfterCorruption(file))
      this.#salvageLines.push(salvageLine(file.path, this.#salvageDirectory, this.#render));
  }

  end(end: InspectionEnd): string {
    const { style } = this.#view;
    const hasVolumes = this.#hasSegments && !this.#hasPartialOperand;
    const remarks = [
      ...placeholderLines(this.#placeholders),
      ...(hasVolumes ? savedCopyRemarks([...this.#savedCopies]) : []),
      ...ignoredFilesRemarks(end.ignoredFiles),
      ...shortenedLines(unsearchedRemarks(end), 'such directories'),
      ...(hasVolumes ? [UNCHECKED] : []),
    ];
    for (const { before } of end.gaps) this.#toRepair.add(basename(dirname(before)));
    const gaps = end.gaps.map((gap) => ({ kind: gap.kind, text: renderGap(gap, style) }));
    const findings = [...this.#findings, ...gaps];
    const isOnlyTorn = findings.length + end.errors.length === this.#toRecover.length;
    const exceptions =
      renderFindings(findings, style) +
      (isOnlyTorn ? this.#recoverText(hasVolumes) : '') +
      this.#unreadText(end) +
      paragraphs(remarks, style);
    return (
      (this.#tables ? this.#tables.end() : '') +
      renderTopics(end.topics ?? [], style) +
      renderMaps(this.#mapped, style) +
      renderStreamEnd({ verdict: verdictOf(end, style), exceptions }, { style }) +
      this.#nextStep(hasVolumes)
    );
  }

  #recoverText(hasVolumes: boolean): string {
    const { call, style } = this.#view;
    const files = liveFiles(this.#toRecover, hasVolumes);
    if (files.some((path) => parseLogName(basename(path)) === null))
      return paragraph(RECOVER_NEEDS_NAME, style);
    // The command may run on a host that lacks the cluster file.
    const options = inputsOf(call, READING_FLAGS).map(({ flag, value }) => ({
      flag,
      ...(value !== undefined && { value }),
    }));
    const lines = this.#pathsCovering(files, hasVolumes).map((path) =>
      this.#render({ name: 'recover', operands: [path], options }),
    );
    return suggestFirst(
      'To back up and discard the torn tails of a stopped node, first as a dry run',
      lines,
      style,
    );
  }

  #reindexText(hasVolumes: boolean): string {
    const files = liveFiles(this.#toReindex, hasVolumes);
    const paths = files.length > SHOWN_ITEMS ? this.#pathsCovering(files, hasVolumes) : files;
    const lines = paths.map((path) => this.#render({ name: 'reindex', operands: [path] }));
    return suggestFirst('To rebuild the indexes', lines, this.#view.style);
  }

  /** Replaces the files with their log directories, if those were read completely. */
  #pathsCovering(files: readonly string[], hasVolumes: boolean): readonly string[] {
    if (!hasVolumes) return files;
    return [...new Set(files.map((path) => dirname(dirname(path))))];
  }

  /** A folder with many targets gets the command that lists them, so that the result fits a screen. */
  #unreadText({ unreadFolders = [] }: InspectionEnd): string {
    const { call, style } = this.#view;
    const options = inputsOf(call, READING_FLAGS);
    const lineFor = (operands: readonly string[]) =>
      this.#render({ name: 'inspect', operands, options });
    const direct: string[] = [];
    const nested: string[] = [];
    for (const { path, targets } of unreadFolders) {
      // Inspecting the directory of loose files could list the same files again.
      const hasFiles = targets.some((target) => parseLogName(basename(target)) !== null);
      if (hasFiles || targets.length <= SHOWN_TARGETS) direct.push(lineFor(targets));
      else nested.push(lineFor([path]));
    }
    return (
      suggestFirst('Some folders were not read. To read their log files', direct, style) +
      suggestFirst(
        'Some folders have unread log files in many subfolders. To list those',
        nested,
        style,
      )
    );
  }

  /** The one step that matters most: restoring records, then rebuilding indexes, then checking the sizes. */
  #nextStep(hasVolumes: boolean): string {
    const { call, style, lacksMetadata = false } = this.#view;
    const toRepair = [...this.#toRepair].filter(
      (name) => !hasVolumes || originalSegmentOf(name) === null,
    );
    const segments = safeText(shortList(toRepair, SHOWN_SEGMENTS));
    const needsRepair = toRepair.length > 0;
    if (!needsRepair && (liveFiles(this.#toReindex, hasVolumes).length > 0 || !hasVolumes))
      return this.#reindexText(hasVolumes);
    if (!hasVolumes)
      return (
        paragraph(
          `To repair ${segments} from intact records on other replicas, inspect the volumes of all nodes.`,
          style,
        ) +
        suggestFirst('Without another copy, extract the intact records', this.#salvageLines, style)
      );
    const purpose = needsRepair ? `To repair ${segments}` : 'To compare the replicas';
    // Without Raft state, only the operator knows where a snapshot is.
    const snapshot = lacksMetadata ? [{ flag: '--metadata', value: 'FILE' }] : [];
    const line = planTargetsCommandLine(call, planDirectory([...this.#roots]), snapshot);
    const request = lacksMetadata
      ? 'Replace FILE with a snapshot, and add the volumes of any other nodes'
      : 'Add the volumes of any other nodes';
    return suggestCommands(`${purpose}, diagnose the cluster. ${request}`, [line], style);
  }
}

/** A saved copy in a log directory stays as it is. */
function liveFiles(paths: readonly string[], hasVolumes: boolean): string[] {
  return paths.filter((path) => !hasVolumes || !isMisnamed(basename(dirname(path))));
}

function savedCopyRemarks(names: readonly string[]): string[] {
  if (names.length === 0) return [];
  return [
    `No node reads ${safeText(shortList(names, SHOWN_SEGMENTS))}. A restart acts on those files only if you restore the segment's name.`,
  ];
}

const UNCHECKED = 'Sealed sizes were not checked: plan-overrun finds overrun and short copies.';
const RECOVER_NEEDS_NAME =
  'malachi recover discards torn tails, but only in a segment directory whose log files are named <20 digits>.log.';
/** Limit for the repair advice. */
const SHOWN_SEGMENTS = 10;
const SHOWN_TARGETS = 3;
/** The options that decide how a file is classified, and whether it is shown. */
const READING_FLAGS = ['--prealloc-bytes', '--release', '--ignore-format', '--only-findings'];

/** Like `suggestCommands`, for one command per path. */
function suggestFirst(purpose: string, lines: readonly string[], style: Style): string {
  const { shown, rest } = shortened(lines, 'paths');
  return suggestCommands(purpose, shown, style) + paragraphs(rest, style);
}

function unsearchedRemarks({ unsearchedDirectories = [] }: InspectionEnd): string[] {
  return unsearchedDirectories.map(
    (path) =>
      `The search of ${path} stopped after ${number(SEARCH_LIMIT)} directories. To search further, inspect its subdirectories.`,
  );
}

/** Where a plan can be written: a log directory cannot hold one. */
function planDirectory(roots: readonly string[]): string {
  const enclosing = roots.findLast((root) => `${resolve()}/`.startsWith(`${root}/`));
  return enclosing === undefined ? '.' : relative('.', dirname(enclosing));
}

function renderTopics(totals: readonly TopicTotal[], style: Style): string {
  const rows = totals.map(({ topic, segments, records, validBytes, fileBytes }) => [
    topic ?? '(unknown)',
    ...[segments, records, validBytes, fileBytes].map((amount) => number(amount)),
  ]);
  return rows.length === 0 ? '' : `${renderTable(TOPIC_COLUMNS, rows, style)}\n`;
}

function rowOf(file: FileReport, style: Style): (Cell | string)[] {
  return [
    file.segment,
    file.baseOffset.toString(),
    stateOf(file, style),
    number(file.records),
    number(file.validBytes),
    number(file.tail.trailingBytes),
  ];
}

function stateOf(file: FileReport, style: Style): Cell {
  const { classification, fenced, sealed } = file;
  const findings = findingsIn(file)
    .filter(({ counted }) => counted)
    .map(displayName);
  const marker = fenced ? ['fenced'] : sealed ? ['sealed'] : [];
  const text = [classification, ...marker, ...findings].join(', ');
  return { text, paint: findings.length > 0 ? style.chalk.red : paintState(classification, style) };
}

const PICTURE: Readonly<Record<string, 'green' | 'red' | 'yellow' | 'dim'>> = {
  '#': 'green',
  '!': 'red',
  '+': 'yellow',
  '*': 'yellow',
  '.': 'dim',
};

function renderMaps(files: readonly FileReport[], style: Style): string {
  const names = mapNames(files);
  const shortNames = abbreviateDistinct(names, style.columns - MAP_WIDTH - 4);
  let text = '';
  for (const [at, { map }] of files.entries()) {
    if (!map) continue;
    const picture = map.picture.replace(/(.)\1*/g, (run) => {
      const colour = PICTURE[run.charAt(0)];
      return colour ? style.chalk[colour](run) : run;
    });
    const padding = ' '.repeat(MAP_WIDTH - map.picture.length);
    const name = itemAt(names, at);
    text += `[${picture}]${padding}  ${shortNames.get(name) ?? name}\n`;
  }
  return text === '' ? '' : `${text}# intact  ! corrupt  + recoverable  * both  . blank\n\n`;
}

/** Labels the file maps. Files from different log directories get a distinguishing path prefix. */
function mapNames(files: readonly FileReport[]): string[] {
  const roots = files.map(({ path }) => dirname(dirname(path)).split('/'));
  const [first = []] = roots;
  const differs = first.findIndex((part, at) => roots.some((root) => root[at] !== part));
  const isSingleRoot = roots.every((root) => root.join('/') === first.join('/'));
  return files.map(({ segment, baseOffset }, at) => {
    const root = itemAt(roots, at).slice(differs < 0 ? first.length : differs);
    const place = isSingleRoot || root.length === 0 ? '' : `${root.join('/')}/`;
    return safeText(`${place}${segment} @${baseOffset}`);
  });
}

const MAP_WIDTH = 48;

function verdictOf({ summary, errors, gaps }: InspectionEnd, style: Style): string {
  const stateList = breakdown(['clean', 'blank', 'torn', 'rot'], summary, (amount, state) =>
    paintState(state, style)(`${amount} ${state}`),
  );
  const { red } = style.chalk;
  const among = FILE_FINDING_KEYS.flatMap((key) => {
    const { counted } = FILE_FINDINGS[key];
    return counted && summary[key] > 0 ? red(`${number(summary[key])} ${counted}`) : [];
  });
  const totals = `${count(summary.files, 'file')}, ${count(summary.records, 'record')}`;
  const failures =
    errors.length > 0 ? `; ${count(errors.length, 'path was', 'paths were')} not inspected` : '';

  const rest = among.length > 0 ? `; among them ${sentenceList(among)}` : '';
  const breaks = gaps.length > 0 ? `; ${red(count(gaps.length, 'gap'))} between files` : '';
  return `${totals}${stateList}${rest}${breaks}${failures}.`;
}
