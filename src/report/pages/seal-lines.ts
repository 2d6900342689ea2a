import type { ComparedSegment } from '../../policy/compare-verdict.js';
import type { SegmentStanding, UnreachedSegment } from '../../policy/seal-standing.js';
import type { Need } from '../../policy/diagnosis/need.js';
import { NEEDS, needAtSeal } from '../../policy/diagnosis/need.js';
import { safeText } from '../safe-text.js';
import { proseColumns, type Style } from '../style.js';
import type { Column } from '../table.js';
import { HeldTable } from '../table.js';
import { count, number, wrap } from '../words.js';

/** Of a list so many are shown to a person; a program gets all. */
const SHOWN = 10;

/** Says loudly which segments no copy reaches, and what not to do then; empty if there is none. */
export function unreachedText(unreached: readonly UnreachedSegment[], style: Style): string {
  if (unreached.length === 0) return '';
  const loud = style.chalk.red.bold;
  const lines = unreached
    .slice(0, SHOWN)
    .flatMap((segment) => wrap(headOf(segment), proseColumns(style)));
  const hidden = unreached.length - SHOWN;
  if (hidden > 0) lines.push(`NO COPY REACHES THE SEAL of ${count(hidden, 'more segment')}.`);
  const what = wrap(
    'No copy alone can fill the others, so no backfill helps. Keep every copy, and do not start the nodes: they may ' +
      'discard what is left. malachi diagnose tells whether all copies together hold every record.',
    proseColumns(style),
  );
  return `${[...lines.map((line) => loud(line)), ...what].join('\n')}\n`;
}

function headOf({ segment, length, byteSize, best, unknown }: UnreachedSegment): string {
  const has =
    best === null
      ? 'none holds what is recorded'
      : best.records === null
        ? `the best one, on ${best.replica}, has at most ${number(best.bytes ?? 0n)} of ${number(byteSize)} bytes`
        : `the best one, on ${best.replica}, has ${number(best.records)} of ${count(length, 'record')}`;
  const others = unknown.length > 0 ? ` (not looked at: ${unknown.join(', ')})` : '';
  return safeText(`NO COPY REACHES THE SEAL of ${segment}: ${has}${others}.`);
}

const COLUMNS: readonly Column[] = [
  { head: 'SEGMENT', title: true },
  { head: 'NODE', flexible: true, nodes: true },
  { head: 'OF THE SEAL', align: 'right' },
  { head: 'STANDING' },
  { head: 'NEEDS', nodes: true },
];

const LEGEND: Partial<Record<Need, string>> = {
  keep: 'keep: no copy alone can fill it. malachi diagnose tells whether all copies together do.',
  look: 'look: it was not given, or could not be read.',
  repair:
    'repair: the copy on the node named has every record. malachi repair takes from there what is lacking; a copy that ' +
    'is short or missing is also filled by its node, when it starts.',
  settle: 'settle: it has every record of the seal, and more behind them.',
};

/** What each copy of a sealed segment needs whose copies are not all good, whatever the verdict is. */
export class NeedsTable {
  readonly #needs = new Set<Need>();
  readonly #table: HeldTable;
  readonly #style: Style;

  constructor(style: Style) {
    this.#table = new HeldTable(COLUMNS, style);
    this.#style = style;
  }

  add({ segment, seal, control }: ComparedSegment): void {
    const length = control?.length ?? null;
    if (!seal || length === null || seal.good.length === seal.copies.size) return;
    for (const [node, copy] of seal.copies) {
      const need = needAtSeal(copy.standing, seal.reached);
      this.#needs.add(need);
      const holds = copy.records === null ? '?' : number(copy.records);
      const { green, yellow, red } = this.#style.chalk;
      const paint = need === 'nothing' ? green : need === 'settle' ? yellow : red;
      const standing = { text: copy.standing, paint };
      this.#table.add([
        segment,
        node,
        `${holds}/${number(length)}`,
        standing,
        needText(need, seal),
      ]);
    }
  }

  end(): string {
    const legend = NEEDS.filter((need) => this.#needs.has(need))
      .flatMap((need) => LEGEND[need] ?? [])
      .map((text) => `${wrap(text, proseColumns(this.#style) - 2).join('\n  ')}\n`);
    return this.#table.end(`${legend.join('')}\n`);
  }
}

function needText(need: Need, { good, goodAfterSettle }: SegmentStanding): string {
  if (need !== 'repair') return need;
  const [now] = good;
  const [later = ''] = goodAfterSettle;
  return `repair from ${now ?? later}`;
}
