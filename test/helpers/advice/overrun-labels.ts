/* Compares what `plan-overrun` says about a copy, from a sample, with the commands that read all of it. */
import { expect } from 'vitest';
import type { UnpackedCluster } from './unpacked-cluster.js';

interface Copy {
  readonly replica: string;
  readonly segment: string;
}

interface SizedCopy extends Copy {
  readonly stored_bytes: number;
  readonly file_bytes?: number;
  readonly file_fault?: string;
}

interface Batch {
  readonly actions: (SizedCopy & {
    start_offset: number;
    end_offset: number;
    after_seal: string;
  })[];
  readonly short: SizedCopy[];
}

interface InspectedFile {
  readonly path: string;
  readonly format: string | null;
  readonly file_bytes: number;
  readonly logical_bytes: number;
  readonly next_offset: number;
  readonly classification: string;
}

interface Diagnosis {
  readonly segments: {
    segment: string;
    copies: { node: string; need: string }[];
  }[];
}

const isDamaged = ({ classification }: InspectedFile) => ['torn', 'rot'].includes(classification);
const sum = (sizes: number[]) => sizes.reduce((total, size) => total + size, 0);

/** The label that a full read gives. */
function expectedLabel(files: readonly InspectedFile[], endOffset: number): string {
  const first = files.find((file) => file.next_offset > endOffset || isDamaged(file));
  if (files.every((file) => file.next_offset < endOffset)) return 'unknown';
  if (!first || first.next_offset < endOffset) return 'looks_blank';
  return first.next_offset > endOffset ? 'records' : 'torn_or_corrupt';
}

export function checkLabels(cluster: UnpackedCluster): void {
  const json = <T>(line: string) => JSON.parse(cluster.run(`${line} --json`).stdout) as T;
  const { targets } = cluster;
  const { actions, short } = json<Batch>(`plan-overrun ${targets} --batch-size 1000`);
  const { results } = json<{ results: (Copy & { dropped_records: number })[] }>('settle v --all');
  const { files } = json<{ files: InspectedFile[] }>('inspect v');
  const { segments } = json<Diagnosis>('diagnose v');

  const filesOf = ({ replica, segment }: Copy) =>
    files.filter(({ path }) => path.includes(`n${replica.slice(-1)}/log/${segment}/`));
  const diagnosisOf = ({ replica, segment }: Copy) =>
    segments.find((one) => one.segment === segment)?.copies.find(({ node }) => node === replica);
  const table = cluster.run('diagnose v').stdout.replaceAll(',', '');
  const readableOf = ({ replica, segment }: Copy) => {
    const row = new RegExp(`^${segment} +${replica} +(\\d+)/`, 'm').exec(table);
    expect(row, `the row of ${segment}/${replica} in diagnose`).not.toBeNull();
    return Number(row?.[1]);
  };

  for (const action of actions) {
    const { replica, segment, start_offset: start, end_offset: end, after_seal: label } = action;
    const name = `${segment}/${replica}`;
    const settled = results.find((one) => one.replica === replica && one.segment === segment);
    const hasRecords = label === 'records';
    expect(label, `inspect of ${name}`).toBe(expectedLabel(filesOf(action), end));
    expect(Number(settled?.dropped_records) > 0, `settle of ${name}`).toBe(hasRecords);
    expect(readableOf(action) > end - start, `diagnose of ${name}`).toBe(hasRecords);
  }

  for (const copy of [...actions, ...short]) {
    const batches = filesOf(copy).filter(({ format }) => format === 'batch');
    const countedBytes = (file: InspectedFile) => {
      if (!batches.includes(file)) return file.file_bytes;
      return isDamaged(file) ? 0 : file.logical_bytes;
    };
    expect([copy.stored_bytes, copy.file_bytes ?? copy.stored_bytes, copy.file_fault]).toEqual([
      sum(filesOf(copy).map(countedBytes)),
      sum(filesOf(copy).map((file) => file.file_bytes)),
      batches.find(isDamaged)?.classification,
    ]);
    if (copy.file_fault) expect(diagnosisOf(copy)?.need).toBe('repair');
  }
}
