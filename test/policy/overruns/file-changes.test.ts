import { expect, test } from 'vitest';
import { copyFileOf, fileStem } from '../../../src/format/layout/names.js';
import { encodeManifest, type FileSummary } from '../../../src/format/sidecar/file-manifest.js';
import { listFileChanges } from '../../../src/policy/overruns/file-changes.js';
import { decideSeal, type ScannedLogFile } from '../../../src/policy/overruns/seal-decision.js';
import { scannedFile as file } from '../../helpers/clusters/seal-inputs.js';

const seal = { startOffset: 2n, endOffset: 10n, byteSize: 328n, lost: [] };
const rot = { classification: 'rot' } as const;

/**
 * Files by name, where `2.idx` is the index for offset 2. A value is the text of the file, `null` if the file
 * is too large to be valid, or `true` if its contents are not read.
 */
type Others = Record<string, string | Uint8Array | null | true>;

function summaryOf(storedBytes: number): FileSummary {
  const expiry = { stamped: 1n, latest: 5n };
  return { isBatch: false, records: 8n, logicalBytes: 328n, hash: 7, storedBytes, expiry };
}

/** Each expected sidecar states the position and the size of its log file. */
function changesOf(
  files: ScannedLogFile[],
  others: Others,
  hasManifests = false,
  plannedFiles: string[] = [],
): string[] {
  const logs = files.map(({ name }) => [name, true] as const);
  const present = [...logs, ...Object.entries(others)].map(([short, text]) => {
    const name = short.replace(/^\d+/, (offset) => fileStem(BigInt(offset)));
    const contents = text === true ? {} : { bytes: text === null ? null : Buffer.from(text) };
    return [name, { ...copyFileOf(name), ...contents }] as const;
  });
  const changes = listFileChanges(
    decideSeal(files, seal, false),
    seal,
    new Map(present),
    (at, size) => ({
      index: Buffer.from(`${at}:${size}`),
      summary: hasManifests ? summaryOf(size) : null,
    }),
    plannedFiles,
  );
  return changes.map((change) => {
    const text = `${change.kind} ${change.name.replace(/^0+/, '')}`;
    if (change.kind === 'cut') return `${text} ${change.keepBytes}/${change.sizeBytes}`;
    return change.kind === 'write'
      ? `${text} ${Buffer.from(change.bytes).toString()}`.trimEnd()
      : text;
  });
}

const fencedAt = (size: number): Others => ({
  '2.idx': `0:${size}`,
  '2.sealed': true,
  SEALED: true,
});
const FENCED = fencedAt(328);

test.each<[string, ScannedLogFile[], Others, string[]]>([
  ['changes nothing in a settled copy', [file(2, 8)], FENCED, []],
  [
    'indexes and seals each file, and then fences the copy',
    [file(2, 3), file(5, 5)],
    {},
    ['write 2.idx 0:123', 'write 2.sealed', 'write 5.idx 1:205', 'write 5.sealed', 'write SEALED'],
  ],
  [
    'truncates an overrun and its index',
    [file(2, 9)],
    fencedAt(369),
    ['cut 2.log 328/328', 'write 2.idx 0:328'],
  ],
  [
    'truncates a blank tail',
    [file(2, 8, { classification: 'blank' })],
    FENCED,
    ['cut 2.log 328/328'],
  ],
  [
    'truncates a batch that keeps its size with fewer records',
    [file(2, 9, { format: 'batch', sizeBytes: 328 })],
    FENCED,
    ['cut 2.log 328/328'],
  ],
  [
    'removes the files past the end, and sidecars without a log file',
    [file(2, 8), file(10, 1)],
    { ...FENCED, '10.idx': '', '20.sealed': true },
    ['remove 10.log', 'remove 10.idx', 'remove 20.sealed'],
  ],
  [
    'replaces an oversized index',
    [file(2, 8)],
    { ...FENCED, '2.idx': null },
    ['write 2.idx 0:328'],
  ],
  [
    'removes a manifest that is not expected',
    [file(2, 8)],
    { ...FENCED, '2.manifest': 'm' },
    ['remove 2.manifest'],
  ],
  [
    'removes SETTLED if no rot remains',
    [file(2, 8)],
    { ...FENCED, SETTLED: '' },
    ['remove SETTLED'],
  ],
  [
    'fences a damaged copy without truncating or removing anything',
    [file(2, 9, { firstOutOfSequencePosition: 41 })],
    { '20.idx': '' },
    ['write 2.idx 0:369', 'write 2.sealed', 'write SEALED'],
  ],
  [
    'changes nothing in a copy that starts at the wrong offset',
    [file(3, 9)],
    { '20.idx': '', SETTLED: '' },
    [],
  ],
  ['fences a short copy without sealing its empty file', [file(2, 0)], {}, ['write SEALED']],
  [
    'seals the files of a short copy, except an empty last one',
    [file(2, 3), file(5, 0, { classification: 'blank' })],
    {},
    ['cut 5.log 0/0', 'write 2.idx 0:123', 'write 2.sealed', 'write SEALED'],
  ],
  [
    'unseals the empty file of a short copy',
    [file(2, 0)],
    fencedAt(0),
    ['remove 2.idx', 'remove 2.sealed'],
  ],
  ['changes nothing in a copy without a log file', [], { '2.idx': '' }, []],
])('%s', (_, files, others, changes) => {
  expect(changesOf(files, others)).toEqual(changes);
});

const VERSION_1 = { ...summaryOf(328), expiry: null };
const REWRITTEN = [`write 2.manifest ${Buffer.from(encodeManifest(VERSION_1)).toString()}`];

test.each<[string, FileSummary, string[]]>([
  ['keeps a correct manifest of version 1', VERSION_1, []],
  ['keeps a correct manifest of version 3', summaryOf(328), []],
  ['replaces a manifest of another size with version 1', summaryOf(369), REWRITTEN],
])('%s', (_, onDisk, changes) => {
  const others = { ...FENCED, '2.manifest': encodeManifest(onDisk) };
  expect(changesOf([file(2, 8)], others, true)).toEqual(changes);
});

test('seals an empty file if the interrupted settle of an earlier release was going to', () => {
  expect(changesOf([file(2, 0)], { '2.idx': '0:0' }, false, [`${fileStem(2n)}.sealed`])).toEqual([
    'write 2.sealed',
    'write SEALED',
  ]);
});

const MARKER = 'end_offset=10\nrecords=8\nbyte_size=328';

test.each<[string, Others, boolean]>([
  ['no marker', {}, true],
  ['the marker of another seal', { SETTLED: 'end_offset=9\n' }, true],
  ['an oversized marker', { SETTLED: null }, true],
  ['the right marker', { SETTLED: `${MARKER}\n` }, false],
  ['the empty marker of a node', { SETTLED: '' }, false],
])('confirms rot after the sealed end without removing anything, given %s', (_, marker, writes) => {
  const changes = changesOf([file(2, 8, rot)], { ...fencedAt(335), '20.idx': '', ...marker });
  expect(changes).toEqual(writes ? [`write SETTLED ${MARKER}`] : []);
});

test('keeps the manifest of an emptied file that is not the last', () => {
  const others = { ...fencedAt(0), '2.manifest': encodeManifest(summaryOf(328)) };
  expect(changesOf([file(2, 0), file(7, 3)], others)).not.toContain('remove 2.manifest');
});
