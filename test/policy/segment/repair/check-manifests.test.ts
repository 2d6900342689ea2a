import { describe, expect, test } from 'vitest';
import { readBatchHead } from '../../../../src/format/batch/batch-head.js';
import { packBatches, withTombstones } from '../../../../src/format/batch/pack.js';
import { encodeFrame } from '../../../../src/format/frame/frame.js';
import { memorySource } from '../../../../src/format/scan/byte-source.js';
import { FileContent } from '../../../../src/format/sidecar/file-content.js';
import type { ChosenSpan } from '../../../../src/policy/segment/model/choice.js';
import { checkManifests } from '../../../../src/policy/segment/repair/check-manifests.js';
import type { CatalogueFile, Run } from '../../../../src/policy/segment/frame-runs/catalogue.js';
import type { Version } from '../../../../src/policy/segment/frame-runs/span.js';

type Span = ChosenSpan<Version>;
type Manifest = NonNullable<CatalogueFile['manifest']>;

/** The frames from offset `first` up to, but not including, offset `end`. */
function frames(first: number, end: number): Buffer {
  const record = { timestamp: 1n, key: null, value: Buffer.from('value'), headers: [] };
  const offsets = Array.from({ length: end - first }, (_, at) => BigInt(first + at));
  return Buffer.concat(offsets.map((offset) => encodeFrame({ ...record, offset })));
}

const batch = (first: number, end: number): Buffer =>
  Buffer.concat([...packBatches([frames(first, end)])]);

/** Every file stores these frames. The manifests describe offsets 10 to 15. */
const LOG = frames(0, 20);
const FRAME_BYTES = LOG.length / 20;
const [OWN_FILE, PEER_FILE] = [0, 1];

function recordManifest(): Manifest {
  const content = new FileContent();
  content.addFrames(frames(10, 16));
  const { hash, bytes } = content;
  return { version: 1, records: 6n, hash, isBatch: false, storedBytes: bytes, isChanged: false };
}

function batchManifest(tombstones: readonly bigint[]): Manifest {
  const content = new FileContent();
  for (const stored of withTombstones([batch(10, 16)], new Set(tombstones))) {
    const head = readBatchHead(memorySource(stored), 0);
    if (head) content.addBatch(head);
  }
  return { ...recordManifest(), hash: content.hash, isBatch: true };
}

const MATCHING = recordManifest();
const DIFFERENT = { ...MATCHING, hash: 1 };

function file(verdict: CatalogueFile['verdict'], manifest: Manifest | undefined): CatalogueFile {
  return { baseOffset: 10n, verdict, manifest } as CatalogueFile;
}

const INTACT = file('clean', MATCHING);
const CHANGED = file('clean', { ...DIFFERENT, isChanged: true });
const CORRUPT = file('rot', MATCHING);
const CORRUPT_AND_DIFFERENT = file('rot', DIFFERENT);

function run(fileIndex: number, first: number): Run {
  const records = 20 - first;
  const bytes = { position: first * FRAME_BYTES, bytes: records * FRAME_BYTES, marks: [] };
  return { file: fileIndex, chain: first === 10, firstOffset: BigInt(first), records, ...bytes };
}

const OWN = run(OWN_FILE, 10);
const PEER = run(PEER_FILE, 10);
const UNPROVEN = run(OWN_FILE, 13);

function known(first: number, end: number, version: Partial<Version>): Span {
  const bounds = { first: BigInt(first), end: BigInt(end) };
  const bytes = (end - first) * FRAME_BYTES;
  return { kind: 'known', ...bounds, version: { bytes, holders: [], ...version } };
}

const stored = (first: number, end: number, ...runs: Run[]): Span =>
  known(first, end, { holders: runs.map((one) => ({ run: one, position: first * FRAME_BYTES })) });

const rebuilt = (first: number, end: number, frame: Buffer, isBatch = false): Span =>
  known(first, end, { made: { kind: 'spliced', frame, isBatch, files: [], blocks: [] } });

const ALL_OWN = [stored(10, 16, OWN)];
/** Offset 12 is corrupt in the file, so nothing proves the records after it. */
const around = (offset12: Span): Span[] => [
  stored(10, 12, OWN),
  offset12,
  stored(13, 16, UNPROVEN),
];
const PARTLY_UNPROVEN = around(stored(12, 13, PEER));

function check(files: readonly CatalogueFile[], spans: readonly Span[]) {
  let readsRecords = false;
  const catalogue = { sources: [], files, runs: [], unproven: new Set([UNPROVEN]) };
  const verdicts = checkManifests(spans, catalogue, () => {
    readsRecords = true;
    return memorySource(LOG);
  });
  return { verdicts, readsRecords };
}

const NOTHING = { confirmed: [], refuted: [] };
const CONFIRMS_ALL = { ...NOTHING, confirmed: [{ first: 10n, last: 15n }] };
const REFUTES_ALL = { ...NOTHING, refuted: [{ first: 10n, last: 15n }] };
const REFUTES_UNPROVEN = { ...NOTHING, refuted: [{ first: 13n, last: 15n }] };

describe('without reading a record', () => {
  test.each<[string, CatalogueFile, Span[], object]>([
    ['confirms the records of an intact file', INTACT, ALL_OWN, CONFIRMS_ALL],
    ['confirms records that a peer has too', INTACT, [stored(10, 16, PEER, OWN)], CONFIRMS_ALL],
    [
      'confirms no offset before or after the file',
      INTACT,
      [stored(9, 10, run(PEER_FILE, 0)), ...ALL_OWN, stored(16, 17, OWN)],
      CONFIRMS_ALL,
    ],
    [
      'confirms the remaining records of a file that was truncated between frames',
      INTACT,
      [stored(10, 14, OWN)],
      { ...NOTHING, confirmed: [{ first: 10n, last: 13n }] },
    ],
    [
      'confirms an intact file whose manifest has another hash and another size',
      file('clean', { ...DIFFERENT, storedBytes: 1 }),
      ALL_OWN,
      CONFIRMS_ALL,
    ],
    ['refutes an intact file whose records have changed', CHANGED, ALL_OWN, REFUTES_ALL],
    [
      'refutes an intact batch file whose records have changed',
      file('clean', { ...DIFFERENT, isBatch: true, isChanged: true }),
      ALL_OWN,
      REFUTES_ALL,
    ],
  ])('%s', (_, sealed, spans, verdicts) => {
    expect(check([sealed], spans)).toEqual({ verdicts, readsRecords: false });
  });

  test.each<[string, CatalogueFile, Span[]]>([
    ['the file has no manifest', file('clean', undefined), ALL_OWN],
    ['the file name has no offset', { ...INTACT, baseOffset: null }, [stored(0, 6, OWN)]],
    ['the segment ends before the file', INTACT, []],
    ['a record is missing', CORRUPT, around({ kind: 'missing', first: 12n, end: 13n })],
    [
      'a record has several versions',
      CORRUPT,
      around({ kind: 'conflict', first: 12n, end: 13n, versions: [] }),
    ],
    ['a record is a placeholder', CORRUPT, around(known(12, 13, { isFilled: true }))],
    ['a corrupt file has only proven records', CORRUPT_AND_DIFFERENT, ALL_OWN],
    ['a torn file has only proven records', file('torn', DIFFERENT), ALL_OWN],
    [
      'a peer proves the unproven run',
      CORRUPT,
      [stored(10, 13, OWN), stored(13, 16, UNPROVEN, PEER)],
    ],
    ['a peer replaces a changed record', CHANGED, [stored(10, 15, OWN), stored(15, 16, PEER)]],
    ['the segment starts inside the file', CORRUPT, PARTLY_UNPROVEN.slice(1)],
    ['the segment ends inside the file', CORRUPT, [stored(10, 13, OWN), stored(13, 15, UNPROVEN)]],
  ])('has no verdict if %s', (_, sealed, spans) => {
    expect(check([sealed], spans)).toEqual({ verdicts: NOTHING, readsRecords: false });
  });
});

describe('by hashing the chosen records', () => {
  test.each<[string, CatalogueFile, Span[], object]>([
    ['confirms all records if the hash matches', CORRUPT, PARTLY_UNPROVEN, CONFIRMS_ALL],
    [
      'refutes only the unproven records if the hash differs',
      CORRUPT_AND_DIFFERENT,
      PARTLY_UNPROVEN,
      REFUTES_UNPROVEN,
    ],
    [
      'refutes an unproven run in a file without corruption',
      file('clean', DIFFERENT),
      [stored(10, 13, OWN), stored(13, 16, UNPROVEN)],
      REFUTES_UNPROVEN,
    ],
    [
      'includes a reconstructed record',
      CORRUPT,
      around(rebuilt(12, 13, frames(12, 13))),
      CONFIRMS_ALL,
    ],
    [
      'includes only the chosen records of a reconstructed batch',
      CORRUPT,
      around(rebuilt(12, 13, batch(11, 15), true)),
      CONFIRMS_ALL,
    ],
    ['confirms a batch file', file('rot', batchManifest([])), PARTLY_UNPROVEN, CONFIRMS_ALL],
    [
      'does not refute a batch file, whose hash differs if it has a tombstone',
      file('rot', batchManifest([14n])),
      PARTLY_UNPROVEN,
      NOTHING,
    ],
  ])('%s', (_, sealed, spans, verdicts) => {
    expect(check([sealed], spans)).toEqual({ verdicts, readsRecords: true });
  });
});

test.each<[string, CatalogueFile[], object]>([
  ['a confirmation overrides an earlier refutation', [CHANGED, INTACT], CONFIRMS_ALL],
  ['a confirmation overrides a later refutation', [INTACT, CHANGED], CONFIRMS_ALL],
  ['a manifest without a verdict leaves a refutation', [CORRUPT, CHANGED], REFUTES_ALL],
  ['two refutations are listed once', [CHANGED, CHANGED], REFUTES_ALL],
  ['two confirmations are listed once', [INTACT, INTACT], CONFIRMS_ALL],
])('with the manifests of two replicas, %s', (_, files, verdicts) => {
  expect(check(files, [stored(10, 16, OWN, PEER)]).verdicts).toEqual(verdicts);
});
