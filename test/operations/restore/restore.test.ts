import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { lockLogRoot } from '../../../src/disk/lock.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { readManifest } from '../../../src/engine/quarantine/quarantine-manifest.js';
import { restoreEntries } from '../../../src/operations/restore/restore-entries.js';
import { sealAtSteps } from '../../../src/operations/settle/seal-at.js';
import { frames, makeCopy, rotAt, tornAt, type MadeCopy } from '../../helpers/clusters/copies.js';
import { runNode } from '../../helpers/clusters/node-run.js';
import { recoverCopy } from '../../helpers/operations/recovering.js';
import { settle } from '../../helpers/operations/settling.js';
import { readTree } from '../../helpers/disk/tree.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { restoreLocked } from '../../helpers/operations/locking.js';

const cutFile = '00000000000000000003.log';

function settledCopy(): MadeCopy & { entry: string; before: Map<string, string> } {
  const copy = makeCopy(tempDirectory(), {
    end: 4,
    files: [
      { base: 0, records: 3, sealed: true },
      { base: 3, records: 2, tail: tornAt(5) },
    ],
  });
  const before = readTree(copy.logRoot);
  const { quarantine } = settle(nodeDisk, copy);
  return { ...copy, entry: quarantine ?? '', before };
}

const applied = { apply: true, assumeStopped: false };

describe('restore', () => {
  test.each([
    ['removed', null],
    ['rewritten', 'by a node'],
  ])('leaves alone a manifest that truncation did not touch and that was %s later', (_, text) => {
    const copy = makeCopy(tempDirectory(), {
      end: 4,
      files: [
        { base: 0, records: 3, sealed: true, manifested: true },
        { base: 3, records: 2 },
      ],
    });
    const entry = String(settle(nodeDisk, copy).quarantine);
    const path = join(copy.directory, '00000000000000000000.manifest');
    if (text === null) rmSync(path);
    else writeFileSync(path, text);
    restoreLocked(nodeDisk, entry, readManifest(nodeDisk, entry));
    expect(existsSync(path) ? readFileSync(path, 'utf8') : null).toBe(text);
    expect(readFileSync(join(copy.directory, cutFile))).toEqual(frames(3, 5));
  });

  test('reports an incomplete entry from a killed run and continues', async () => {
    const { root, entry, logRoot, before } = settledCopy();
    const half = join(root, 'quarantine', 'malachi@n1.events-r0-s1.1-2.20261130T010203.004Z');
    mkdirSync(half);
    const { unfinished, errors } = await restoreEntries(nodeDisk, [half, entry], applied);
    expect({ unfinished, errors }).toEqual({ unfinished: [half], errors: [] });
    expect(readTree(logRoot)).toEqual(before);
    const alone = await restoreEntries(nodeDisk, [half], applied);
    expect(alone).toMatchObject({ unfinished: [], errors: [{ code: 'EUNKEPT', exitCode: 2 }] });
  });

  test('reports what it would restore and changes nothing in a dry run', async () => {
    const { root, entry, logRoot, before } = settledCopy();
    const settled = readTree(root);
    const dry = await restoreEntries(nodeDisk, [entry], { ...applied, apply: false });
    expect(readTree(root)).toEqual(settled);
    expect(dry.results[0]).toMatchObject({
      node: 'malachi@n1',
      segment: 'events-r0-s1',
      restoredBytes: frames(4, 5).length + tornAt(5).length,
    });
    expect(dry.results[0]?.files.map(({ name, change }) => [name, change])).toEqual([
      ['SEALED', 'removed'],
      ['00000000000000000000.idx', 'removed'],
      ['00000000000000000003.idx', 'removed'],
      ['00000000000000000003.sealed', 'removed'],
      [cutFile, 'extended'],
    ]);
    const { results } = await restoreEntries(nodeDisk, [entry], applied);
    expect(results).toEqual(dry.results);
    expect(readTree(logRoot)).toEqual(before);
    const again = await restoreEntries(nodeDisk, [entry], applied);
    expect(again.results[0]?.files).toEqual([]);
    expect(readTree(logRoot)).toEqual(before);
  });

  test('rolls back two truncations of one copy given in any order', async () => {
    const copy = makeCopy(tempDirectory(), {
      end: 2,
      files: [{ base: 0, records: 2, tail: rotAt(2) }],
    });
    const before = readTree(copy.logRoot);
    const first = settle(nodeDisk, copy).quarantine ?? '';
    const dropRot = { ...applied, dropRot: true, quarantine: join(copy.root, 'quarantine') };
    const second = runToEnd(sealAtSteps(nodeDisk, copy, dropRot)).quarantine ?? '';
    expect(second).not.toBe(first);
    const dry = await restoreEntries(nodeDisk, [first, second], { ...applied, apply: false });
    const { errors, results } = await restoreEntries(nodeDisk, [first, second], applied);
    expect({ ...dry, applied: true }).toEqual({ applied: true, unfinished: [], errors, results });
    expect(results.map(({ entry }) => entry)).toEqual([second, first]);
    expect(errors).toEqual([]);
    expect(readTree(copy.logRoot)).toEqual(before);
  });

  test('previews and rolls back three dependent truncations across several files', async () => {
    const blank = Buffer.alloc(5000);
    const files = [
      { base: 0, records: 3, tail: blank },
      { base: 3, records: 4, tail: Buffer.concat([tornAt(7), blank]) },
    ];
    const copy = makeCopy(tempDirectory(), { end: 7, files });
    const before = readTree(copy.logRoot);
    const entries = [7, 4, 2].map((end) => {
      const byteSize = BigInt(frames(0, end).length);
      const seal = { ...copy.seal, endOffset: BigInt(end), byteSize };
      return settle(nodeDisk, { ...copy, seal, plannedBytes: null }).quarantine ?? '';
    });
    expect(new Set(entries).size).toBe(3);
    const settled = readTree(copy.logRoot);
    const dry = await restoreEntries(nodeDisk, entries, { ...applied, apply: false });
    expect(readTree(copy.logRoot)).toEqual(settled);
    const done = await restoreEntries(nodeDisk, entries, applied);
    expect(done.errors).toEqual([]);
    expect(dry).toEqual({ ...done, applied: false });
    expect(readTree(copy.logRoot)).toEqual(before);
  });

  test('counts only one of two entries for the same truncation in a dry run', async () => {
    const { entry, logRoot, ...copy } = settledCopy();
    await restoreEntries(nodeDisk, [entry], applied);
    const second = settle(nodeDisk, { ...copy, logRoot }).quarantine ?? '';
    const settled = readTree(logRoot);
    const dry = await restoreEntries(nodeDisk, [entry, second], { ...applied, apply: false });
    expect(dry.results.map(({ files }) => files.length > 0)).toEqual([true, false]);
    expect(readTree(logRoot)).toEqual(settled);
    const done = await restoreEntries(nodeDisk, [entry, second], applied);
    expect(dry).toEqual({ ...done, applied: false });
  });

  test.each<[string, (copy: MadeCopy) => void, string]>([
    [
      'has grown',
      ({ directory }) => appendFileSync(join(directory, cutFile), frames(4, 5)),
      'EOUTDATED',
    ],
    [
      'was modified',
      ({ directory }) => writeFileSync(join(directory, cutFile), frames(4, 5)),
      'EOUTDATED',
    ],
    [
      'has another file',
      ({ directory }) => writeFileSync(join(directory, '00000000000000000004.log'), ''),
      'EOUTDATED',
    ],
    [
      'lost a file',
      ({ directory }) => rmSync(join(directory, '00000000000000000000.log')),
      'EOUTDATED',
    ],
    ['is gone', ({ directory }) => rmSync(directory, { recursive: true }), 'EOUTDATED'],
    ['is locked', ({ logRoot }) => void lockLogRoot(nodeDisk, logRoot), 'ELOCKED'],
    [
      'has an unknown format',
      ({ logRoot }) => writeFileSync(join(logRoot, 'malachi.format'), 'format=4\n'),
      'ENEWER',
    ],
  ])('refuses a copy that %s', async (_, change, code) => {
    const { root, entry, ...copy } = settledCopy();
    change({ ...copy, root });
    const changed = readTree(root);
    const { results, errors } = await restoreEntries(nodeDisk, [entry], applied);
    expect(results).toEqual([]);
    expect(errors).toMatchObject([{ path: entry, code, exitCode: 4 }]);
    expect(readTree(root)).toEqual(changed);
  });

  test('refuses a corrupt entry and processes the others', async () => {
    const [damaged, whole] = [settledCopy(), settledCopy()];
    const piece = readdirSync(damaged.entry).find((name) => name !== 'manifest.json') ?? '';
    const path = join(damaged.entry, piece);
    const bytes = readFileSync(path);
    bytes[5] = (bytes[5] ?? 0) ^ 1;
    writeFileSync(path, bytes);
    const changed = readTree(damaged.root);
    const answer = await restoreEntries(nodeDisk, [damaged.entry, whole.entry], applied);
    expect(answer.errors).toMatchObject([{ code: 'EPIECE', exitCode: 4 }]);
    expect(answer.results).toHaveLength(1);
    expect(readTree(damaged.root)).toEqual(changed);
    expect(readTree(whole.logRoot)).toEqual(whole.before);
  });

  test('abandons an interrupted restore and unblocks the copy if the node has written since', async () => {
    const { root, entry, directory, ...copy } = settledCopy();
    const note = join(directory, 'RESTORING');
    writeFileSync(note, entry);
    rmSync(join(directory, 'SEALED'));
    rmSync(join(directory, cutFile.replace('.log', '.sealed')));
    runNode(directory, {});
    const noted = readTree(root);
    const dry = await restoreEntries(nodeDisk, [entry], { ...applied, apply: false });
    expect(dry.errors[0]?.message).toContain('the interrupted restore would be abandoned');
    expect(readTree(root)).toEqual(noted);
    const { errors } = await restoreEntries(nodeDisk, [entry], applied);
    expect(errors).toMatchObject([{ code: 'EOUTDATED', exitCode: 4 }]);
    expect(errors[0]?.message).toContain('the interrupted restore was abandoned');
    expect(existsSync(note)).toBe(false);
    const again = settle(nodeDisk, { ...copy, root, directory, plannedBytes: null });
    expect(again).toMatchObject({ outcome: 'trimmed', droppedRecords: 2, error: null });
  });

  test('does not overwrite a record that the node wrote over the corruption', () => {
    const copy = makeCopy(tempDirectory(), { end: 9, files: [{ base: 0, records: 2 }] });
    const damaged = Buffer.from(frames(2, 4));
    damaged[2] = 0x80;
    const path = join(copy.directory, '00000000000000000000.log');
    appendFileSync(path, damaged);
    recoverCopy(nodeDisk, copy, { discardRecoverable: true });
    const [name = ''] = readdirSync(join(copy.root, 'quarantine'));
    const entry = join(copy.root, 'quarantine', name);
    writeFileSync(join(copy.directory, 'RECOVERING'), entry);
    appendFileSync(path, frames(2, 3));
    const written = readFileSync(path);
    expect(() => restoreLocked(nodeDisk, entry, readManifest(nodeDisk, entry))).toThrow(
      expect.objectContaining({ code: 'EOUTDATED' }) as Error,
    );
    expect(readFileSync(path)).toEqual(written);
  });

  test('rejects a path that is not a quarantine entry as invalid input', async () => {
    const { root, entry } = settledCopy();
    const { errors } = await restoreEntries(nodeDisk, [root, join(root, 'nothing')], applied);
    expect(errors.map(({ exitCode }) => exitCode)).toEqual([2, 2]);
    writeFileSync(join(entry, 'manifest.json'), '{"schema":"malachi.quarantine/3"}');
    const newer = await restoreEntries(nodeDisk, [entry], applied);
    expect(newer.errors[0]?.message).toContain('expected "malachi.quarantine/1"');
  });
});
