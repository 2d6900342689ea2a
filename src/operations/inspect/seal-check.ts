/* Checks the findings of `inspect` against the lost offsets in the Raft state of their volumes. */
import type { Disk } from '../../disk/disk.js';
import type { VolumeLosses } from '../../engine/cluster/volume-losses.js';
import { fileJob, type FileTarget } from '../../engine/copies/file-targets.js';
import type { InspectedFile, InspectFileOptions } from '../../engine/reading/inspect-file.js';
import { runToOutcome, type Outcome } from '../../engine/runtime/jobs.js';
import type { SegmentGap } from '../../policy/segment/model/copy-holding.js';
import { inspectJob } from './inspect-job.js';

/** Loads the code for Raft state only once a finding needs it, so that it adds nothing to a healthy run. */
export class SealCheck {
  readonly #disk: Disk;
  readonly #options: InspectFileOptions;
  #losses: VolumeLosses | null = null;

  constructor(disk: Disk, options: InspectFileOptions) {
    this.#disk = disk;
    this.#options = options;
  }

  /** Scans a corrupt file again if its seal has lost offsets that no manifest declares yet. */
  async explainDamage(target: FileTarget, file: InspectedFile): Promise<Outcome<InspectedFile>> {
    const { report } = file;
    const loss = report.holes ? 'none' : (await this.#load()).ofFile(target);
    if (loss === 'none') return { ok: true, value: file };
    if (loss === 'unknown')
      return { ok: true, value: { ...file, report: { ...report, mayBeDeclared: true } } };

    const inspectFile = await inspectJob.load();
    const job = fileJob(this.#disk, { ...target, loss }, this.#options);
    return runToOutcome(job, () => inspectFile(this.#disk, job.input));
  }

  async explainGaps(gaps: readonly SegmentGap[]): Promise<ReturnType<VolumeLosses['explainGaps']>> {
    if (gaps.length === 0) return { gaps: [], declared: [] };
    return (await this.#load()).explainGaps(gaps);
  }

  async #load(): Promise<VolumeLosses> {
    const { VolumeLosses } = await import('../../engine/cluster/volume-losses.js');
    return (this.#losses ??= new VolumeLosses(this.#disk, this.#options.rules));
  }
}
