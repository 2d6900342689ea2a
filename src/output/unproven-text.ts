/* Lists unproven records, for `repair`, `diagnose` and plans. */
import { count, number, offsetRangesText, sentenceList } from '../basics/counting.js';
import { itemAt } from '../basics/lists.js';
import type { SegmentDiagnosis } from '../policy/segment/assess/diagnose-segment.js';
import { renderCommand, withOptions } from '../policy/commands/command-call.js';
import { countOffsets } from '../basics/offset-ranges.js';
import {
  unprovenBefore,
  unprovenOf,
  type SegmentUnproven,
} from '../policy/segment/model/unproven.js';
import { exportRecordsCommand } from '../policy/advice/steps/backups.js';
import type { Losses, Note } from '../report-viewer/data/diagnosis-model.js';
import { note, renderNotes } from './notes.js';
import type { Style } from './style.js';
import { sealIn } from '../policy/segment/model/compare-verdict.js';

const SHOWN = 5;
const MEANING = note(
  'Unproven records may belong to another segment: see "malachi explain unproven".',
);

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
  return unprovenBefore(unprovenOf(segment), sealIn(segment.control)?.endOffset ?? null);
}

/** Describes each entry, with a command that prints its records. Empty if there are none. */
export function renderUnproven(entries: readonly SegmentUnproven[], view: UnprovenView): string {
  const shown = view.showsAll ? entries : entries.slice(0, SHOWN);
  const rest = entries.length - shown.length;
  const notes = [
    ...shown.map((entry) => entryNote(entry, view.placeOf)),
    ...(rest > 0 ? [note(`And ${number(rest)} more with unproven records: see --json.`)] : []),
    ...(entries.length > 0 ? [MEANING] : []),
  ];
  return renderNotes(notes, view.style);
}

/** The same descriptions, for a diagnosis. */
export function unprovenNotes(
  entries: readonly SegmentUnproven[],
  placeOf: UnprovenView['placeOf'],
): Losses {
  const notes = entries.map((entry) => entryNote(entry, placeOf));
  const first = notes.length > 0 ? [...notes.slice(0, SHOWN), MEANING] : [];
  return { first, more: notes.slice(SHOWN) };
}

function entryNote(entry: SegmentUnproven, placeOf: UnprovenView['placeOf']): Note {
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
  return { text: sentences.join(' '), commands };
}
