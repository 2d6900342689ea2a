/*
 * A copy that is missing, or is byte for byte the start of an intact copy, needs no staging. No record is
 * removed, so nothing has to be decided. The resulting files are those that a repair would write.
 */
import {
  FENCE_MARKER,
  MANIFEST_SUFFIX,
  SEALED_SUFFIX,
  SIDECAR_SUFFIX,
  fileStem,
  parseCopyFileName,
  parseLogName,
} from '../../../format/layout/names.js';
import type { SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import { contentOf, fileLayout } from '../../segment/model/compare-verdict.js';
import { isMeasured, type CopyHolding, type CopyStatus } from '../../segment/model/copy-holding.js';
import { areSameFiles } from './copy-files.js';
import type { FileContents } from './plan.js';
import { isSealedAroundRot } from '../../../control-plane/seal.js';

export interface Prefix {
  readonly bytes: number;
  readonly sha256: string;
}

export interface DigestedFile extends Prefix {
  readonly name: string;
  /** In a source, the valid frames of a log file. In another copy, the file without its trailing zeros. */
  readonly data: Prefix;
  /** The prefixes that were requested. */
  readonly prefixes: readonly Prefix[];
  /** In a source, the digest of the log file's correct manifest of version 3. `derived` has that of version 1. */
  readonly fullManifestSha256?: string | undefined;
}

export interface DigestedCopy {
  /** Relative to the log directory. */
  readonly path: string;
  readonly isLinked: boolean;
  readonly stamp?: string | undefined;
  readonly files: readonly DigestedFile[];
  /** In a source, the correct indexes and manifests of the files that a repair would seal. */
  readonly derived: readonly FileContents[];
}

/** What the incomplete copies need to know about their source. */
export interface SourceQuery {
  readonly prefixes: readonly { readonly name: string; readonly bytes: number }[];
  readonly isSealed: boolean;
  readonly hasManifests: boolean;
}

/** A segment whose incomplete copies may be prefixes of `source`. Their bytes must still prove that. */
export interface PrefixSegment {
  readonly segment: string;
  readonly source: string;
  readonly isSealed: boolean;
  readonly hasBatches: boolean;
  /** The length of the frames in each log file of the source, as the diagnosis found them. */
  readonly lengths: readonly number[];
  readonly targets: readonly PrefixTarget[];
}

export interface PrefixTarget {
  readonly node: string;
  readonly exists: boolean;
  readonly missingRecords: bigint;
}

/** A torn frame can be the start of the source's frame. */
const PREFIX_STATUSES: readonly (CopyStatus | null)[] = ['ok', 'torn', 'empty', 'missing'];

/**
 * Returns `null` unless completing the shorter copies is all that the segment can need.
 *
 * @param nodes in the order of preference as a source.
 */
export function prefixSegmentOf(
  { segment, control, copies, lost, conflictRecords, unowned }: SegmentDiagnosis,
  holdings: ReadonlyMap<string, CopyHolding>,
  nodes: readonly string[],
): PrefixSegment | null {
  if (!control || conflictRecords > 0n || lost.length + unowned.length > 0) return null;
  // A file with holes is valid only with its own manifest, so its bytes alone make no copy.
  if (control.state === 'sealed' && isSealedAroundRot(control)) return null;
  const complete = copies.filter(({ need, state }) => need === 'nothing' && state === 'good');
  const others = copies.filter(
    ({ need, status, swept, diverged }) =>
      need === 'repair' && PREFIX_STATUSES.includes(status) && !swept && !diverged,
  );
  const source = nodes.find((node) => complete.some((one) => one.node === node));
  const model = source === undefined ? undefined : holdings.get(source);
  if (source === undefined || !model || !isMeasured(model) || model.status !== 'ok') return null;
  const hasBatches = model.files.some(({ logicalBytes }) => logicalBytes !== undefined);
  // Batches with equal records can differ in their tombstone flags, which only a repair merges.
  const keyOf = hasBatches ? fileLayout : contentOf;
  const isUniform = complete.every(({ node }) => {
    const holding = holdings.get(node);
    return holding && keyOf(holding) === keyOf(model);
  });
  // The fence of an active segment belongs to one node.
  const isFenced =
    control.state === 'active' && [...holdings.values()].some(({ fenced }) => fenced);
  if (!isUniform || isFenced || others.length === 0) return null;
  if (complete.length + others.length < copies.length) return null;
  const targets = others.map(({ node, status }) => {
    const records = holdings.get(node)?.records;
    const missingRecords = BigInt(records ? model.records - records : model.records);
    return { node, exists: status !== 'missing', missingRecords };
  });
  const lengths = model.files.map(({ valid }) => valid);
  return { segment, source, isSealed: control.state === 'sealed', hasBatches, lengths, targets };
}

export function queryFor(
  { isSealed }: PrefixSegment,
  targets: readonly DigestedCopy[],
): SourceQuery {
  const files = targets.flatMap((copy) => copy.files);
  return {
    prefixes: logsAmong(files).map(({ name, data }) => ({ name, bytes: data.bytes })),
    isSealed,
    hasManifests: files.some(({ name }) => name.endsWith(MANIFEST_SUFFIX)),
  };
}

export function contentsOf({ name, bytes, sha256 }: FileContents): FileContents {
  return { name, bytes, sha256 };
}

/**
 * Returns the files of a completed copy; `null` if the copy is not a prefix of the source, or a repair
 * would divide the records into other files.
 *
 * @param own the files that the copy has now.
 */
export function completedFiles(
  { source: node, isSealed, lengths }: PrefixSegment,
  { path, files, derived }: DigestedCopy,
  own: readonly DigestedFile[],
): FileContents[] | null {
  const logs = logsAmong(files);
  const ours = new Map(own.map((file) => [file.name, file]));
  const isAsDiagnosed = logs.map(({ data }) => data.bytes).join() === lengths.join();
  if (!isAsDiagnosed || lengths.includes(0) || own.some(({ name }) => !parseCopyFileName(name)))
    return null;
  if (!logsAmong(own).every((file) => isPrefix(file, logs))) return null;
  const after: FileContents[] = isSealed ? [marker(FENCE_MARKER)] : [];
  for (const { name, data, stem, fullManifestSha256 } of logs) {
    const old = ours.get(name);
    const isKept = old?.sha256 === data.sha256;
    const source = { node, path, position: old ? old.data.bytes : 0 };
    after.push({ name, ...data, ...(!isKept && { source }) });
    const [index, seal, manifest] = [
      stem + SIDECAR_SUFFIX,
      stem + SEALED_SUFFIX,
      stem + MANIFEST_SUFFIX,
    ];
    const isLast = name === logs.at(-1)?.name;
    // A node does not append to a sealed file of an active segment.
    if (!isSealed && ours.has(seal) && (!isKept || isLast)) return null;
    const names = ours.has(manifest) ? [index, manifest] : [index];
    // As in a repair, a correct manifest of any version stays.
    const ownIfCorrect = (sidecar: FileContents): FileContents => {
      const present = ours.get(sidecar.name);
      return present && present.sha256 === fullManifestSha256 ? contentsOf(present) : sidecar;
    };
    if (isSealed || !isLast)
      after.push(
        marker(seal),
        ...derived.filter((one) => names.includes(one.name)).map(ownIfCorrect),
      );
    else if (isKept) after.push(...own.filter((one) => names.includes(one.name)).map(contentsOf));
  }
  return areSameFiles(own, after) ? null : after.sort((a, b) => (a.name < b.name ? -1 : 1));
}

function logsAmong(files: readonly DigestedFile[]): (DigestedFile & { readonly stem: string })[] {
  return files.flatMap((file) => {
    const baseOffset = parseLogName(file.name);
    return baseOffset === null ? [] : { ...file, stem: fileStem(baseOffset) };
  });
}

function isPrefix({ name, data }: DigestedFile, logs: readonly DigestedFile[]): boolean {
  return logs.some(
    (log) =>
      log.name === name &&
      data.bytes <= log.data.bytes &&
      log.prefixes.some(({ sha256 }) => sha256 === data.sha256),
  );
}

const EMPTY_SHA256 = 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855';

function marker(name: string): FileContents {
  return { name, bytes: 0, sha256: EMPTY_SHA256, blocks: [] };
}
