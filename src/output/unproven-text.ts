/* Lists unproven records, for `repair`, `diagnose` and plans. */
import { count, number, offsetRangesText, sentenceList } from '../basics/counting.js';
import { itemAt } from '../basics/lists.js';
import type { SegmentDiagnosis } from '../policy/assess/diagnose-segment.js';
import { renderCommand, withOptions } from '../policy/common/command-call.js';
import { countOffsets } from '../policy/common/offset-ranges.js';
import { unprovenBefore, unprovenOf, type SegmentUnproven } from '../policy/model/unproven.js';
import { exportRecordsCommand } from '../policy/runbook/backups.js';
import { indented, paragraphs } from './prose.js';
import type { Style } from './style.js';

const SHOWN = 5;

/** Where a node or donor stores a segment. */
export interface RecordsPlace {
  readonly path: string;
  /** The path is on the node's own host. */
  readonly isRemote: boolean;
}

export interface UnprovenView {
  readonly style: Style;
  readonly placeOf: (entry: SegmentUnproven, node: string) => RecordsPlace | null;
  /** List every entry. */
  readonly showsAll?: boolean;
}

/** The entries that the text lists. JSON output also has those in an overrun. */
export function unprovenWithinSeal(segment: SegmentDiagnosis): SegmentUnproven[] {
  const { control } = segment;
  const length = control?.length ?? null;
  return unprovenBefore(
    unprovenOf(segment),
    control && length !== null ? control.startOffset + length : null,
  );
}

/** Describes each entry, with a command that prints its records. Empty if there are none. */
export function renderUnproven(entries: readonly SegmentUnproven[], view: UnprovenView): string {
  const shown = view.showsAll ? entries : entries.slice(0, SHOWN);
  const rest = entries.length - shown.length;
  const closing = [
    ...(rest > 0 ? [`And ${number(rest)} more with unproven records: see --json.`] : []),
    ...(entries.length > 0
      ? ['Unproven records may belong to another segment: see "malachi explain unproven".']
      : []),
  ];
  return shown.map((entry) => renderEntry(entry, view)).join('') + paragraphs(closing, view.style);
}

function renderEntry(entry: SegmentUnproven, { style, placeOf }: UnprovenView): string {
  const { segment, nodes, offsets, kept, sample } = entry;
  const node = itemAt(nodes, 0);
  const place = placeOf(entry, node);
  const records = countOffsets(offsets);
  const [pronoun, subject] = records === 1n ? ['it', 'It'] : ['them', 'The first'];
  const sentences = [
    `${segment}: ${count(records, 'unproven record')} on ${sentenceList(nodes)} (${offsetRangesText(offsets)}). A repair ${kept ? 'keeps' : 'drops'} ${pronoun}.`,
    ...(sample === undefined ? [] : [`${subject} has ${sample}.`]),
    ...(place ? [`To print ${pronoun}${place.isRemote ? ` on ${node}` : ''}:`] : []),
  ];
  const commands = place
    ? [
        renderCommand(
          withOptions(exportRecordsCommand(place.path, offsets), [
            { flag: '--include-out-of-sequence' },
          ]),
        ),
      ]
    : [];
  return paragraphs([sentences.join(' ')], style) + indented(commands);
}
