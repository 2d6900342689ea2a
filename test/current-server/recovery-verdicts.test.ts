/* Every command, and the library, gives a damaged tail the verdict that the server's own recovery gave it. */
import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { readCopiesSteps } from '../../src/engine/reading/read-copies.js';
import { runToEnd } from '../../src/format/scan/walk.js';
import { inspect, SegmentStore } from '../../src/index.js';
import { unpackCurrent } from '../helpers/advice/current-volumes.js';
import { runInProcess } from '../helpers/cli/in-process.js';
import { runInOneProcess } from '../helpers/gate/site.js';
import { segmentFilesOf } from '../helpers/records/segment-files.js';

type Release = '0.30.0' | '0.28.4';

interface Verdict {
  readonly classification: string;
  readonly action: string;
  readonly valid_bytes: number;
  readonly next_offset: number;
  readonly reason: string | null;
  readonly unreadable_bytes: number | null;
}

type Recorded = Record<Release, Verdict & { format: string | null; verify: string }>;

interface InspectedJson extends Omit<Verdict, 'reason' | 'unreadable_bytes'> {
  readonly segment: string;
  readonly integrity: Pick<Verdict, 'reason' | 'unreadable_bytes'> | null;
}

const PREALLOCATION = { plain: 0, prealloc: 64 * 1024 * 1024 };

/** Unpacks the files, as log directories of `release`. */
function unpackTails(release: Release) {
  const cwd = unpackCurrent('recovery/tails-0.30');
  const recorded = JSON.parse(readFileSync(join(cwd, 'verdicts.json'), 'utf8')) as Record<
    string,
    Recorded
  >;

  const roots = Object.entries(PREALLOCATION).map(([name, preallocBytes]) => {
    const root = join(cwd, name);
    writeFileSync(
      join(root, 'malachi.format'),
      `format=2\nwritten_by=${release}\nrequires=0.26.0\n`,
    );
    const files = readdirSync(root)
      .filter((segment) => segment in recorded)
      .map((segment) => {
        const directory = join(root, segment);
        const log = readdirSync(directory).find((file) => file.endsWith('.log'));
        const verdicts = recorded[segment] as Recorded;
        const path = join(directory, String(log));
        // A manifest of version 3 would prove 0.30.
        if (release !== '0.30.0') rmSync(path.replace(/log$/, 'manifest'), { force: true });
        return { segment, directory, path, preallocBytes, verdicts, expected: verdicts[release] };
      });
    return { root, preallocBytes, files };
  });

  const files = roots.flatMap((root) => root.files);
  expect(files).toHaveLength(163);
  return { cwd, roots, files };
}

type Tail = ReturnType<typeof unpackTails>['files'][number];

function serverVerdicts(files: readonly Tail[], release: Release): Map<string, Verdict> {
  return new Map(
    files.map(({ segment, verdicts }) => {
      const { format: _format, verify: _verify, ...verdict } = verdicts[release];
      return [segment, verdict];
    }),
  );
}

function printedVerdicts(stdout: string): Map<string, Verdict> {
  const { files } = JSON.parse(stdout) as { files: InspectedJson[] };
  return new Map(
    files.map(({ segment, classification, action, valid_bytes, next_offset, integrity }) => [
      segment,
      {
        classification,
        action,
        valid_bytes,
        next_offset,
        reason: integrity?.reason ?? null,
        unreadable_bytes: integrity?.unreadable_bytes ?? null,
      },
    ]),
  );
}

function libraryVerdict(
  report: Pick<Verdict, 'classification' | 'action'> & {
    readonly validBytes: number;
    readonly integrity: { reason: string; unreadableBytes: number } | null;
  },
  nextOffset: bigint,
): Verdict {
  const { classification, action, validBytes, integrity } = report;
  return {
    classification,
    action,
    valid_bytes: validBytes,
    next_offset: Number(nextOffset),
    reason: integrity?.reason ?? null,
    unreadable_bytes: integrity?.unreadableBytes ?? null,
  };
}

describe.each<[Release, Release]>([
  ['0.30.0', '0.28.4'],
  ['0.28.4', '0.30.0'],
])('on a log directory of %s', (release, otherRelease) => {
  test("the library's inspect takes the rules from the marker", async () => {
    for (const { root, preallocBytes, files } of unpackTails(release).roots) {
      const inspection = await inspect(nodeDisk, [root], { preallocBytes });
      const found = inspection.files.map(
        (file) => [file.segment, libraryVerdict(file, file.nextOffset)] as const,
      );
      expect(new Map(found)).toEqual(serverVerdicts(files, release));
    }
  });

  test('--release overrides the marker, locally and on an agent', async () => {
    const { cwd, roots } = unpackTails(release);
    for (const { root, preallocBytes, files } of roots) {
      const options = ['--json', '--release', otherRelease, '--prealloc-bytes', `${preallocBytes}`];
      const { stdout } =
        preallocBytes === 0
          ? await runInProcess(['inspect', root, ...options])
          : runInOneProcess(['inspect', `n1:${root}`, ...options], cwd);
      expect(printedVerdicts(stdout)).toEqual(serverVerdicts(files, otherRelease));
    }
  });

  test('the reader of diagnose, inventories and the report agrees', () => {
    for (const { segment, directory, expected } of unpackTails(release).files) {
      const options = { paths: [directory], endOffset: null, drawn: true };
      const [file] = runToEnd(readCopiesSteps(nodeDisk, options)).copies[0]?.files ?? [];

      // That reader accepts a record with an unexpected offset, and reports it separately.
      if (file?.scanned.firstOutOfSequencePosition === undefined) {
        expect(file?.scanned.classification, segment).toBe(expected.classification);
      }
      expect(file?.damage?.integrity?.reason ?? null, segment).toBe(expected.reason);
    }
  });

  test('the store recovers record files as the server does, and refuses the others', () => {
    for (const tail of unpackTails(release).files) {
      const { segment, path, verdicts } = tail;
      // The size does not affect the verdict, and a small one saves writing zeros.
      const options = { preallocBytes: Math.min(tail.preallocBytes, 1) };
      const before = readFileSync(path);
      try {
        const { store, report } = SegmentStore.recover(segmentFilesOf(path), options);
        store.close();
        const verdict = libraryVerdict(report, report.state.nextOffset);
        expect(verdict, segment).toEqual(serverVerdicts([tail], release).get(segment));
      } catch (error) {
        if ((error as { code?: string }).code !== 'EFORMAT') throw error;
        expect(verdicts['0.30.0'].format, segment).not.toBe('record');
        expect(readFileSync(path).equals(before), segment).toBe(true);
      }
    }
  });

  test('recover removes nothing that 0.30 keeps', async () => {
    const { roots, files } = unpackTails(release);
    const outcomes = new Map<string, string>();
    for (const { root } of roots) {
      const { stdout } = await runInProcess(['recover', root, '--json']);
      const result = JSON.parse(stdout) as { files: { segment: string; outcome: string }[] };
      for (const { segment, outcome } of result.files) outcomes.set(segment, outcome);
    }

    const discarded = files.filter(({ segment }) => outcomes.get(segment) === 'discarded');
    const actions = discarded.map(({ verdicts }) => verdicts['0.30.0'].action);
    expect(new Set(actions)).toEqual(new Set(['discard_tail']));
  });
});

test("the store's verification skips the proof, as that of 0.30 does", () => {
  for (const { segment, path, expected } of unpackTails('0.30.0').files) {
    const result = SegmentStore.verify(segmentFilesOf(path));
    const reason = result.kind === 'damaged' ? result.verdict.reason : 'ok';
    expect(reason, segment).toBe(expected.verify);
  }
});

test('dump reports the reason that recovery gives', async () => {
  const { roots } = unpackTails('0.30.0');
  for (const { root, files } of roots) {
    const { stdout } = await runInProcess(['dump', root, '--json']);
    const { damages } = JSON.parse(stdout) as { damages: { path: string; reason: string }[] };
    const reasons = new Map(damages.map(({ path, reason }) => [path, reason]));

    // dump also shows the records that have an unexpected offset.
    for (const { path, expected } of files.filter(
      (file) => file.expected.reason !== 'bad_offset',
    )) {
      expect(reasons.get(path) ?? null, path).toBe(expected.reason);
    }
  }
});
