import { basename } from 'node:path';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { StorageError, isInvalidInput, orNull } from '../../errors.js';
import type { Baseline } from '../../policy/segment/findings/sealed-facts.js';
import { readManifest, entriesIn } from '../../engine/quarantine/quarantine-manifest.js';
import { toProblem } from '../../engine/runtime/problem.js';
import {
  checkSealedFile,
  type CheckContext,
  type CheckOutcome,
  type CheckedFile,
} from './check-sealed-file.js';
import type { SealedFile, SealedFiles } from './sealed-files.js';

/**
 * Allowed delay between the creation of a quarantine entry and its change. A large backup takes
 * time, during which the old file can still pass a check.
 */
const BACKUP_GRACE_MS = 3_600_000;

/** A file's size and digest after a change. */
interface FileVersion extends Baseline {
  readonly changedMs: number;
}

/**
 * Recognizes intentional changes by `repair`, `settle` and `recover` from their quarantine
 * manifests. The manifests are loaded when the first changed file is found.
 */
export class IntentionalChanges {
  readonly #disk: Disk;
  readonly #quarantine: string | null;
  #byFile: ReadonlyMap<string, readonly FileVersion[]> | null = null;

  /** @param quarantine `null` if none is known. */
  constructor(disk: Disk, quarantine: string | null) {
    this.#disk = disk;
    this.#quarantine = quarantine;
  }

  /**
   * Checks a file. If the file has changed, rechecks it against each version recorded in the
   * quarantine since its last successful check. Yields the file position.
   */
  *check(
    context: CheckContext,
    files: SealedFiles,
    file: SealedFile,
    { baseline, goodMs }: { readonly baseline: Baseline | null; readonly goodMs: number | null },
  ): Interruptible<CheckOutcome> {
    const outcome = yield* checkSealedFile(context, files, file, baseline);
    if (this.#quarantine === null || !hasChanged(outcome)) return outcome;
    try {
      this.#byFile ??= loadFileVersions(this.#disk, this.#quarantine);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      return { ...outcome, problem: toProblem(this.#quarantine, error) };
    }
    for (const version of this.#byFile.get(versionKey(file.segment, basename(file.path))) ?? []) {
      if (goodMs !== null && version.changedMs + BACKUP_GRACE_MS < goodMs) continue;
      const retry = yield* checkSealedFile(context, files, file, version);
      if (!hasChanged(retry)) return retry;
    }
    return outcome;
  }
}

function hasChanged(outcome: CheckOutcome): outcome is CheckedFile {
  return outcome.kind === 'checked' && outcome.findings.some(({ kind }) => kind === 'changed');
}

/** Omits the log directory, which the writing command may have accessed under another path. */
function versionKey(segment: string, name: string): string {
  return `${segment}/${name}`;
}

function loadFileVersions(disk: Disk, quarantine: string): Map<string, FileVersion[]> {
  const byFile = new Map<string, FileVersion[]>();
  for (const entry of entriesIn(disk, quarantine)) {
    // Skip entries without a valid manifest.
    const manifest = orNull(() => readManifest(disk, entry), isInvalidInput);
    if (!manifest) continue;
    for (const { name, after } of manifest.files) {
      if (!after) continue;
      const place = versionKey(basename(manifest.directory), name);
      const version = {
        validBytes: after.bytes,
        digest: Buffer.from(after.sha256, 'hex'),
        changedMs: Date.parse(manifest.createdAt),
      };
      byFile.set(place, [version, ...(byFile.get(place) ?? [])]);
    }
  }
  return byFile;
}
