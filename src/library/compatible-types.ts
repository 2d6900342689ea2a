/*
 * Exported types that gained required properties after their first release. Functions return the
 * exact types.
 */
import type * as resync from '../format/scan/find-frames.js';
import type * as operation from '../operations/inspect/inspect.js';
import type * as library from './inspect.js';

/**
 * Older programs omit the `Added` properties when they construct a `T`. Newer programs read them
 * without checking for `undefined`. Only an optional `any` compiles for both. Do not extend these
 * lists: declare new properties as optional.
 */
// eslint-disable-next-line @typescript-eslint/no-explicit-any
type Compatible<T, Added extends keyof T> = Omit<T, Added> & Partial<Record<Added, any>>;

export type Beyond = Compatible<resync.FramesBeyond, 'newFrames' | 'endPosition'>;

/** Totals over the inspected files. `InspectResult['summary']` is the exact type. */
export type InspectSummary = Compatible<
  operation.InspectSummary,
  'gaps' | 'staleIndex' | 'unreadableFrame' | 'lostEnd' | 'badManifest'
>;

type AddedToFileReport =
  | 'settled'
  | 'mayBeRecord'
  | 'format'
  | 'batches'
  | 'logicalBytes'
  | 'manifest'
  | 'unreadableBatches';

/** The result of inspecting one file. `InspectedFile` is the exact type. */
export interface FileReport extends Compatible<
  Omit<library.FileReport, 'beyond'>,
  AddedToFileReport
> {
  readonly beyond: Compatible<resync.Beyond, 'newFrames' | 'endPosition' | 'records'> | null;
}

export interface InspectionEnd extends Omit<operation.InspectionEnd, 'summary'> {
  readonly summary: InspectSummary;
}

/** `InspectResult` is the exact type. */
export interface Inspection extends InspectionEnd {
  /** Sorted by path. */
  readonly files: readonly FileReport[];
}
