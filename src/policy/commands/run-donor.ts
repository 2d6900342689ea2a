/* The spelling of a donor that supplies the records which the undo of a run has removed. */

export interface RunDonor {
  readonly quarantine: string;
  readonly id: string;
}

export function runDonorName({ quarantine, id }: RunDonor): string {
  return `${quarantine}:${id}`;
}

/** Returns `null` unless the name has the form `QUARANTINE:RUN`. */
export function parseRunDonor(name: string): RunDonor | null {
  const [, quarantine, id] = /^(.+):(\d{8}-\d{6}-[\da-f]{6})$/s.exec(name) ?? [];
  return quarantine && id ? { quarantine, id } : null;
}
