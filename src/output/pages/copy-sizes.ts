/* The sizes in the tables of `plan-overrun`. For a batch file, the size that a node counts is not the size on disk. */
import type { FileFault, SizeDetails } from '../../documents/inventory.js';
import type { ShortCopy } from '../../policy/overruns/overrun-plan.js';
import type { Column } from '../table.js';
import { count, numberOr } from '../words.js';

type SizedCopy = Partial<ShortCopy>;

const SIZE_COLUMNS: readonly Column[] = [
  { group: 'BYTES', head: 'SEALED', align: 'right' },
  { group: 'BYTES', head: 'STORED', align: 'right' },
];
const FILES_COLUMN: Column = { group: 'BYTES', head: 'FILES', align: 'right' };

interface SizeTable {
  readonly columns: readonly Column[];
  readonly cellsOf: (copy: SizedCopy) => string[];
}

/** The size on disk gets a column only if it differs for one of the copies. */
export function sizeTable(copies: readonly SizedCopy[]): SizeTable {
  const showsFiles = copies.some(hasOtherFileSize);
  return {
    columns: showsFiles ? [...SIZE_COLUMNS, FILES_COLUMN] : SIZE_COLUMNS,
    cellsOf: ({ recordedBytes = null, storedBytes = null, fileBytes, fileFault }) => [
      numberOr('', recordedBytes),
      fileFault ? '?' : numberOr('', storedBytes),
      ...(showsFiles ? [numberOr('', fileBytes ?? storedBytes)] : []),
    ],
  };
}

function hasOtherFileSize({ fileBytes }: SizeDetails): boolean {
  return fileBytes !== undefined;
}

const FILE_SIZES = 'FILES is the size on disk.';
const LOGICAL_SIZES =
  'SEALED and STORED are logical sizes: a batch file counts as its records, uncompressed and with one frame each.';
const UNCOUNTED_FILES =
  'STORED is ? if a batch file fails verification. A node counts that file as 0 bytes, so settle and --json can list ' +
  'the copy as short even if it has every record.';

/** The legend of the tables that list these copies. */
export function sizeSentences(copies: readonly SizedCopy[]): string[] {
  const sentences: string[] = [];
  if (copies.some(hasOtherFileSize)) sentences.push(FILE_SIZES);
  if (copies.some((copy) => hasOtherFileSize(copy) && !copy.fileFault))
    sentences.push(LOGICAL_SIZES);
  if (copies.some(({ fileFault }) => fileFault)) sentences.push(UNCOUNTED_FILES);
  return sentences.length > 0 ? [sentences.join(' ')] : [];
}

const SHORT_STATES: Readonly<Record<FileFault | 'short', { label: string; plural?: string }>> = {
  short: { label: 'short' },
  rot: { label: 'corrupt' },
  torn: { label: 'torn' },
  bad_index: { label: 'bad index', plural: 'bad indexes' },
  bad_manifest: { label: 'bad manifest', plural: 'bad manifests' },
};

/** A copy with a file that counts as 0 bytes may lack no record, so its state is the fault of that file. */
export function shortState({ fileFault }: ShortCopy): string {
  return SHORT_STATES[fileFault ?? 'short'].label;
}

/** Counts the copies in each state, as in "2 short". */
export function shortCounts(short: readonly ShortCopy[]): string[] {
  const byState = Map.groupBy(short, shortState);
  return Object.values(SHORT_STATES).flatMap(({ label, plural = label }) => {
    const copies = byState.get(label);
    return copies ? count(copies.length, label, plural) : [];
  });
}
