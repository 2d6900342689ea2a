/** Whether the rate is enough to check all files within the goal. */
export interface PassEstimate {
  readonly bytes: number;
  readonly bytesPerSecond: number;
  /** The duration of one uninterrupted pass over all known files. */
  readonly seconds: number;
  readonly goalSeconds: number;
  readonly reachesGoal: boolean;
  /** The minimum rate that meets the goal. */
  readonly neededBytesPerSecond: number;
}

export function estimatePass(
  bytes: number,
  bytesPerSecond: number,
  goalSeconds: number,
): PassEstimate {
  const seconds = Math.ceil(bytes / bytesPerSecond);
  return {
    bytes,
    bytesPerSecond,
    seconds,
    goalSeconds,
    reachesGoal: seconds <= goalSeconds,
    neededBytesPerSecond: Math.ceil(bytes / goalSeconds),
  };
}
