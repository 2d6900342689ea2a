import { isInterruption } from '../../engine/copies/interrupted-copy.js';
import { dirname } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import { safeText } from '../../basics/safe-text.js';
import type { FileReport } from '../../engine/reading/inspect-file.js';
import { hasFinding } from '../../operations/inspect/inspect-exit.js';
import type { InspectionEnd } from '../../operations/inspect/inspect.js';
import type { TopicTotal } from '../../operations/inspect/topic-totals.js';
import { displayName } from '../../policy/segment/findings/finding.js';
import {
  FILE_FINDINGS,
  FILE_FINDING_KEYS,
  findingsIn,
} from '../../policy/segment/findings/kinds.js';
import {
  placeholderLines,
  type PlaceholderRange,
} from '../../policy/segment/findings/placeholders.js';
import { breakdown, paragraphs } from '../prose.js';
import { renderResult } from '../result-page.js';
import type { OnHost } from '../salvage-call.js';
import type { Style } from '../style.js';
import { FILE_COLUMNS, renderTable, type Cell, type Column } from '../table.js';
import { abbreviateDistinct, count, ignoredFilesRemarks, number, sentenceList } from '../words.js';
import { InspectionAdvice, type InspectionView } from './inspect-advice.js';
import {
  describeFinding,
  paintState,
  renderFindings,
  renderGap,
  type DescribedFinding,
} from './inspect-finding.js';
import { RootTables } from './root-tables.js';
import type { DeclaredLoss } from '../../policy/segment/findings/declared-loss.js';
import { declaredLossRemarks } from '../declared-loss-text.js';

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

/** Text output of `inspect`: a table per log directory, a paragraph per finding, the totals and one next step. */
export class InspectionPage {
  readonly #style: Style;
  readonly #advice: InspectionAdvice;
  readonly #tables: RootTables<FileReport> | null;
  readonly #mapped: FileReport[] = [];
  readonly #placeholders: PlaceholderRange[] = [];
  readonly #losses: DeclaredLoss[] = [];
  readonly #findings: DescribedFinding[] = [];

  /**
   * @param salvageDirectory returns the directory for salvaged files.
   * @param listsFiles whether to print a row for each file.
   */
  constructor(
    view: InspectionView,
    salvageDirectory: () => string,
    listsFiles = true,
    onHost: OnHost = (call) => call,
  ) {
    const { style } = view;
    this.#style = style;
    this.#advice = new InspectionAdvice(view, salvageDirectory, onHost);
    this.#tables = listsFiles ? new RootTables(COLUMNS, (file) => rowOf(file, style), style) : null;
  }

  /** A hidden file still decides whether the sizes need a check, and its holes are still listed. */
  omit(file: FileReport): void {
    this.#note(file);
  }

  #note(file: FileReport): void {
    this.#advice.add(file);
    for (const hole of file.holes ?? []) this.#losses.push({ path: file.path, ...hole });
  }

  item(file: FileReport): string {
    this.#note(file);
    if (file.map) this.#mapped.push(file);
    for (const range of file.filled ?? [])
      this.#placeholders.push({ segment: file.segment, ...range });
    if (hasFinding(file) || file.otherRules)
      this.#findings.push(describeFinding(file, this.#style));
    return this.#tables ? this.#tables.add(file) : '';
  }

  end(end: InspectionEnd): string {
    const style = this.#style;
    const gaps = end.gaps.map((gap) => ({ kind: gap.kind, text: renderGap(gap, style) }));
    const details =
      (this.#tables ? this.#tables.end() : '') +
      renderTopics(end.topics ?? [], style) +
      renderMaps(this.#mapped, style) +
      renderFindings([...this.#findings, ...gaps], style);

    const { next, remarks } = this.#advice.end(end);
    const exceptions = paragraphs(
      [
        ...placeholderLines(this.#placeholders),
        ...declaredLossRemarks([...this.#losses, ...(end.declaredGaps ?? [])]),
        ...remarks,
        ...ignoredFilesRemarks(end.ignoredFiles),
      ],
      style,
    );
    const verdict = verdictOf(end, style);
    return details + renderResult({ verdict, exceptions, next, errors: end.errors }, { style });
  }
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
  const { classification, fenced, sealed, holes } = file;
  const findings = findingsIn(file)
    .filter(({ counted }) => counted)
    .map(displayName);
  const marker = fenced ? ['fenced'] : sealed ? ['sealed'] : [];
  const text = [classification, ...marker, ...(holes ? ['lost offsets'] : []), ...findings].join(
    ', ',
  );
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
  const blank = files.some(({ holes }) => holes) ? 'blank or declared lost' : 'blank';
  return text === '' ? '' : `${text}# intact  ! corrupt  + recoverable  * both  . ${blank}\n\n`;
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

function errorClauses(errors: InspectionEnd['errors']): string {
  const marked = errors.filter(isInterruption).length;
  const unread = errors.length - marked;
  return [
    marked > 0 ? `; ${count(marked, 'interrupted change')}` : '',
    unread > 0 ? `; ${count(unread, 'path was', 'paths were')} not inspected` : '',
  ].join('');
}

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

  const rest = among.length > 0 ? `; among them ${sentenceList(among)}` : '';
  const breaks = gaps.length > 0 ? `; ${red(count(gaps.length, 'gap'))} between files` : '';
  const problems = `${rest}${breaks}${errorClauses(errors)}`;

  const isAllClean = summary.files > 1 && summary.clean === summary.files && problems === '';
  if (isAllClean) return `${totals}: ${paintState('clean', style)('all clean')}.`;
  return `${totals}${stateList}${problems}.`;
}
