/* Chooses the one next step of `inspect`. */
import { isInterruption } from '../../engine/copies/interrupted-copy.js';
import { basename, dirname } from 'node:path';
import type { FileReport } from '../../engine/reading/inspect-file.js';
import {
  isMisnamed,
  isSegmentName,
  originalSegmentOf,
  parseLogName,
} from '../../format/layout/names.js';
import { hasFinding } from '../../operations/inspect/inspect-exit.js';
import type { InspectionEnd } from '../../operations/inspect/inspect.js';
import { offer, type Candidate } from '../../policy/commands/candidate.js';
import type { Command } from '../../policy/commands/command-call.js';
import { inputsOf } from '../../policy/commands/next-calls.js';
import { hasRecordsAfterCorruption } from '../../policy/segment/findings/files.js';
import { findingsIn } from '../../policy/segment/findings/kinds.js';
import { SHOWN_ITEMS } from '../long-lists.js';
import { salvageCall, type OnHost } from '../salvage-call.js';
import { count, shortList } from '../words.js';
import { mayBeUnrelated } from './inspect-finding.js';
import {
  SHOWN_SEGMENTS,
  offerEach,
  segmentsWithGaps,
  VolumeAdvice,
  type PathsView,
} from './volume-advice.js';
import { sumOf } from '../../basics/lists.js';
import type { FileHole } from '../../policy/segment/findings/file-facts.js';
import { isNewerData } from '../../format/newer-data.js';

export interface InspectionView extends PathsView {
  /** Some paths are on other hosts, so one `recover` or `reindex` cannot reach them all. */
  readonly hasHosts?: boolean;
}

interface Advice {
  readonly next: readonly Candidate[];
  /** Sentences about the findings that the step does not cover. They are not escaped. */
  readonly remarks: readonly string[];
}

const RECOVER_NEEDS_NAME =
  'malachi recover discards torn tails, but only in a segment directory whose log files are named <20 digits>.log.';
const SHOWN_TARGETS = 3;
/** The options that decide how a file is classified, and whether it is shown. */
const READING_FLAGS = ['--prealloc-bytes', '--release', '--ignore-format', '--only-findings'];

export class InspectionAdvice {
  readonly #view: InspectionView;
  readonly #salvageDirectory: () => string;
  readonly #onHost: OnHost;
  readonly #volumes: VolumeAdvice;
  readonly #withFindings: string[] = [];
  /** The segments with missing or corrupt records that must come from another copy. */
  readonly #toRepair = new Set<string>();
  readonly #salvages: Command[] = [];
  /** The salvages of the files that have intact records inside a declared hole, and the number of those records. */
  readonly #holeSalvages: Command[] = [];
  #recordsInHoles = 0;
  readonly #toReindex: string[] = [];
  /** The files whose only finding is a torn tail that every server release discards. */
  readonly #toRecover: string[] = [];
  /** The directories such as `orders-r0-s0.bak` that have a finding. */
  readonly #savedCopies = new Set<string>();

  constructor(view: InspectionView, salvageDirectory: () => string, onHost: OnHost) {
    this.#view = view;
    this.#salvageDirectory = salvageDirectory;
    this.#onHost = onHost;
    this.#volumes = new VolumeAdvice(view);
  }

  add(file: FileReport): void {
    this.#volumes.add(file);

    // Only the last file of a copy is recovered.
    const torn = this.#toRecover.at(-1);
    const followsTornFile = torn !== undefined && dirname(torn) === dirname(file.path);
    if (followsTornFile && isSegmentName(file.segment)) this.#toRecover.pop();

    if (hasFinding(file)) this.#addFinding(file);
    if (file.holes) this.#addHoles(file.path, file.holes);
  }

  #addHoles(path: string, holes: readonly FileHole[]): void {
    const records = sumOf(holes, ({ intactRecords }) => intactRecords);
    this.#recordsInHoles += records;
    if (records > 0)
      this.#holeSalvages.push(this.#onHost(salvageCall(path, this.#salvageDirectory)));
  }

  #addFinding(file: FileReport): void {
    this.#withFindings.push(file.path);
    if (mayBeUnrelated(file)) return;
    if (originalSegmentOf(file.segment) !== null) this.#savedCopies.add(file.segment);

    const remedies = findingsIn(file).map((kind) => kind.remedy(file));
    if (remedies.includes('repair')) this.#toRepair.add(file.segment);
    if (remedies.includes('reindex')) this.#toReindex.push(file.path);

    const isDiscarded = file.action === 'discard_tail' && !file.otherRules;
    if (isDiscarded && remedies.every((remedy) => remedy === null)) this.#toRecover.push(file.path);
    if (hasRecordsAfterCorruption(file))
      this.#salvages.push(this.#onHost(salvageCall(file.path, this.#salvageDirectory)));
  }

  end(end: InspectionEnd): Advice {
    const { next, remarks } = this.#adviseOnFindings(end);
    const records = count(this.#recordsInHoles, 'intact record');
    const reason = `Optional: the lost offsets contain ${records}, which no consumer receives. To export every intact record of the file:`;
    return { next: [...next, ...offerEach(reason, this.#holeSalvages)], remarks };
  }

  #adviseOnFindings(end: InspectionEnd): Advice {
    const remarks = this.#savedCopyRemarks();
    const unread = unreadOperands(end);

    const urgent = this.#urgentStep(end);
    if (urgent !== null) return { next: urgent, remarks: [...remarks, ...unreadRemarks(unread)] };
    if (unread.length > 0) return { next: this.#readStep(unread), remarks };

    // The remaining errors have their own advice.
    return { next: end.errors.length > 0 ? [] : this.#routineStep(), remarks };
  }

  /** The step for the findings that these files alone cannot resolve; `null` if there are none. */
  #urgentStep(end: InspectionEnd): Candidate[] | null {
    const { gaps, errors, unreadFolders = [], unsearchedDirectories } = end;
    const volumes = this.#volumes;
    const toRepair = [...new Set([...this.#toRepair, ...segmentsWithGaps(gaps)])].filter(
      (name) => !volumes.hasVolumes || originalSegmentOf(name) === null,
    );
    if (toRepair.length > 0) return volumes.repair(toRepair, this.#salvages);

    if (!volumes.hasVolumes) return null;

    // The other replicas can replace an unreadable file, but invalid input or an unknown format also stops a diagnosis.
    const unsearched = new Set(unsearchedDirectories);
    const failures = errors.filter(
      (error) => !error.unreadFolder && !unsearched.has(error.path) && !isNewerData(error),
    );
    const stopsDiagnosis = failures.some(({ exitCode }) => exitCode === 2 || exitCode === 4);
    if (failures.some(isInterruption) && !stopsDiagnosis)
      return [volumes.diagnose('To resume the interrupted change')];
    if (failures.length > 0 && !stopsDiagnosis)
      return [volumes.diagnose('To check the replicas of the paths that were not inspected')];

    // Inspecting only the unread folders would not lead back to the findings on the volumes.
    const hasFindings = this.#liveFiles(this.#withFindings).length > 0;
    const hasFolders = unreadFolders.length + unsearched.size > 0;
    return hasFindings && hasFolders ? [volumes.diagnose('To compare the replicas')] : null;
  }

  /** Every path was read, and no record is missing. The result of each step leads to a diagnosis. */
  #routineStep(): Candidate[] {
    const findings = this.#liveFiles(this.#withFindings);
    if (findings.length === 0) return this.#volumes.checkSizes();

    const toReindex = this.#liveFiles(this.#toReindex);
    if (toReindex.length > 0) return [...this.#reindexStep(toReindex), ...this.#afterHosts()];

    const toRecover = this.#liveFiles(this.#toRecover);
    if (toRecover.length === findings.length)
      return [...this.#recoverStep(toRecover), ...this.#afterHosts()];

    return this.#volumes.hasVolumes ? [this.#volumes.diagnose('To compare the replicas')] : [];
  }

  /** A command on a host knows only its own paths, such as `data/log`, so its result cannot lead to the diagnosis. */
  #afterHosts(): Candidate[] {
    return this.#view.hasHosts && this.#volumes.hasVolumes ? [this.#volumes.beforeStart()] : [];
  }

  #recoverStep(files: readonly string[]): Candidate[] {
    const { call } = this.#view;
    if (files.some((path) => parseLogName(basename(path)) === null))
      return [offer(RECOVER_NEEDS_NAME)];

    // The command may run on a host that lacks the cluster file.
    const options = inputsOf(call, READING_FLAGS).map(({ flag, value }) => ({
      flag,
      ...(value !== undefined && { value }),
    }));
    const commands = this.#operandsCovering(files).map((operands) =>
      this.#onHost({ name: 'recover', operands, options }),
    );
    const reason = 'To back up and discard the torn tails of a stopped node, first as a dry run:';
    return offerEach(reason, commands);
  }

  #reindexStep(files: readonly string[]): Candidate[] {
    const groups =
      files.length > SHOWN_ITEMS ? this.#operandsCovering(files) : this.#inCommands(files);
    const commands = groups.map((operands) => this.#onHost({ name: 'reindex', operands }));
    return offerEach('To rebuild the indexes:', commands);
  }

  /** Replaces the files with their log directories, if those were read completely. */
  #operandsCovering(files: readonly string[]): (readonly string[])[] {
    if (!this.#volumes.hasVolumes) return this.#inCommands(files);
    return this.#inCommands([...new Set(files.map((path) => dirname(dirname(path))))]);
  }

  /** Returns the operands of each command. A few local paths share one. */
  #inCommands(paths: readonly string[]): (readonly string[])[] {
    const fitsOneCommand = !this.#view.hasHosts && paths.length <= SHOWN_ITEMS;
    return fitsOneCommand ? [paths] : paths.map((path) => [path]);
  }

  #readStep(folders: readonly UnreadOperands[]): Candidate[] {
    const { call } = this.#view;
    const options = inputsOf(call, READING_FLAGS);
    const ordered = folders.toSorted((a, b) => Number(a.isListing) - Number(b.isListing));
    const commands = ordered.map(({ operands }) =>
      this.#onHost({ name: 'inspect', operands, options }),
    );

    const listing = folders.some(({ isListing }) => isListing)
      ? ', or search their subfolders'
      : '';
    return offerEach(`Some folders were not read. To read their log files${listing}:`, commands);
  }

  /** A saved copy in a log directory stays as it is. */
  #liveFiles(paths: readonly string[]): string[] {
    const { hasVolumes } = this.#volumes;
    return paths.filter((path) => !hasVolumes || !isMisnamed(basename(dirname(path))));
  }

  #savedCopyRemarks(): string[] {
    if (!this.#volumes.hasVolumes || this.#savedCopies.size === 0) return [];
    return [
      `No node reads ${shortList([...this.#savedCopies], SHOWN_SEGMENTS)}. A restart acts on those files only if you restore the segment's name.`,
    ];
  }
}

interface UnreadOperands {
  readonly operands: readonly string[];
  /** The command only lists the targets, which are too many for one screen, or are not all known yet. */
  readonly isListing: boolean;
}

function unreadOperands(end: InspectionEnd): UnreadOperands[] {
  const { unreadFolders = [], unsearchedDirectories = [] } = end;
  const unsearched = unsearchedDirectories.map((path) => ({ operands: [path], isListing: true }));

  // The further search of a folder finds its unread parts again.
  const searched = unreadFolders.filter(({ path }) => !unsearchedDirectories.includes(path));
  const unread = searched.map(({ path, targets }) => {
    // Inspecting the directory of loose files could list the same files again.
    const hasFiles = targets.some((target) => parseLogName(basename(target)) !== null);
    const isListing = !hasFiles && targets.length > SHOWN_TARGETS;
    return { operands: isListing ? [path] : targets, isListing };
  });
  return [...unread, ...unsearched];
}

function unreadRemarks(folders: readonly UnreadOperands[]): string[] {
  if (folders.length === 0) return [];
  const paths = folders.flatMap(({ operands }) => operands);
  return [`Not read, and to be inspected separately: ${shortList(paths, SHOWN_ITEMS)}.`];
}
