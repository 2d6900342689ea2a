// The declarations use the types of Node.js, which TypeScript 6 and later no longer load by default.
/// <reference types="node" preserve="true" />

/**
 * Public library API: planning and settling overruns, cluster diagnosis, comparison and repair, the
 * segment store, and the server's recovery rules.
 */
export { InvalidInputError, MalachiError, RefusedError, StorageError } from './errors.js';
export type { DirectoryEntry, Disk, FileKind, FileStat, OpenMode } from './disk/disk.js';
export { nodeDisk } from './disk/node-disk.js';

export type { ByteSource } from './format/scan/byte-source.js';
export { memorySource } from './format/scan/byte-source.js';
export type { RecordHeader, SegmentRecord } from './format/frame/frame.js';
export type { FrameKernel } from './format/kernel/frame-kernel.js';
export { createKernel } from './format/kernel/create-kernel.js';
export type { SegmentId } from './format/layout/names.js';
export type { Beyond } from './format/scan/find-frames.js';
export { sealAtSteps } from './library/seal-at.js';
export type { SidecarVerdict } from './format/sidecar/sidecar.js';
export type { IntegrityVerdict, TailAction, TailClass, TailShape } from './format/scan/tail.js';
export { actionFor, readTailShape } from './format/scan/tail.js';
export type { Halt } from './format/scan/halt.js';
export type { WalkOptions } from './format/scan/walk.js';
export { runToEnd, walkSteps } from './format/scan/walk.js';
export type { WalkResult } from './library/walk.js';
export { classifyTail } from './library/walk.js';

export type { LogOptions } from './store/log/log-options.js';
export type { LogAppendOutcome, LogRefusal, OpenedLog, TruncateOutcome } from './store/log/log.js';
export { Log } from './store/log/log.js';
export type { LogPage } from './store/log/log-page.js';
export type { ReadLimits, RecordPage } from './store/page.js';
export type { RecoveryReport } from './store/recovery.js';
export type { SegmentFiles } from './store/segment-files.js';
export { segmentFiles } from './store/segment-files.js';
export type { SegmentReader } from './store/segment-reader.js';
export type { AppendOutcome, NewRecord, RecoveredSegment } from './store/segment-store.js';
export { SegmentStore } from './store/segment-store.js';
export type { SegmentStoreOptions } from './store/settings.js';
export type { VerifyResult } from './store/verification.js';

export type { CopyKey } from './control-plane/copy-key.js';
export type { Snapshot, SourceText } from './control-plane/snapshot.js';
export { readSnapshot } from './control-plane/snapshot.js';
export * as IntegrityProbe from './policy/overruns/integrity-probe.js';
export * as OrphanedFence from './policy/overruns/orphaned-fence.js';
export * as SealedOverrun from './policy/overruns/sealed-overrun.js';

export type { FileReport } from './engine/reading/inspect-file.js';
export type {
  Inspection,
  InspectionEnd,
  InspectOptions,
  InspectSummary,
} from './operations/inspect/inspect.js';
export { inspect, inspectStream } from './library/inspect.js';
export type { AnswerStream } from './engine/runtime/stream.js';
export { readAnswer } from './engine/runtime/stream.js';
export type { CopyToSeal } from './library/seal-at.js';
export type { SealOptions } from './library/seal-at.js';
export type { CopyResult as SealResult } from './operations/settle/copy-result.js';

export type {
  OverrunOptions,
  PlanOverrunOptions,
  SettleOptions,
} from './library/overrun-options.js';
export type { OverrunBatch, Settlement } from './library/overruns.js';
export { planOverrun, settle } from './library/overruns.js';

export type { ClusterOptions, ReadingOptions, TargetOptions } from './library/cluster-options.js';
export type { Problem } from './engine/runtime/problem.js';
export type { Progress } from './engine/runtime/progress.js';
export type { Diagnosis, DiagnosisStep, DiagnoseOptions } from './library/diagnose.js';
export type { NextCommand } from './basics/next-command.js';
export { diagnose } from './library/diagnose.js';
export type { CopyDiagnosis, SegmentDiagnosis } from './policy/segment/assess/diagnose-segment.js';
export type { ComparedSegment } from './policy/segment/model/compare-verdict.js';
export type { Comparison, ComparisonEnd } from './operations/compare/compare.js';
export { compare, compareStream } from './library/compare.js';
export type {
  RepairedCopy,
  RepairedSegment,
  RepairOutcome,
} from './operations/repair/repair-result.js';
export type { UndoableRun } from './engine/quarantine/current-run.js';
export type { Repair, RepairOptions } from './library/repair.js';
export { repair } from './library/repair.js';
export type { RaftRange, RaftSegment, RaftTopic } from './control-plane/raft/topics.js';
export type { RaftGroup, RaftMetadata } from './engine/raft/read-raft.js';
export { readRaftMetadata } from './library/raft-metadata.js';
export type { HostOptions, RemoteHost } from './library/cluster-options.js';
export type {
  ClusterPlan,
  CopyPlan,
  NodePlan,
  NodeRun,
  PlannedLoss,
} from './policy/advice/plan/plan.js';
export type { PlanRemoval } from './policy/advice/plan/undo-removals.js';
export type {
  CreatedPlan,
  CreatePlanOptions,
  PlanRun,
  PlanRunOptions,
  RestorePlanOptions,
} from './library/plans.js';
export { applyPlan, createPlan, readPlan, restorePlan } from './library/plans.js';
