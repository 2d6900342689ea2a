export type ExportReason = 'missing' | 'differs' | 'damaged_end';

/** An exported range: records to `salvage` on one node and pass to `repair` on another. */
export interface ExportedRange {
  /** The node that needs the records. */
  readonly for: string;
  readonly from: string;
  /**
   * - `differs`: the receiving node has different records at these offsets
   * - `damaged_end`: the records were in the receiver's corrupt tail, which a repair truncates
   *   unless their source is preferred
   */
  readonly reason: ExportReason;
  readonly firstOffset: bigint;
  readonly lastOffset: bigint;
  readonly records: number;
  /** Bytes to transfer. An estimate if the digested ranges extend beyond this range. */
  readonly bytes: number;
  /** The source copy's directory, on the source host. */
  readonly directory: string;
  /** The source node's log directory; `null` if the inventory does not record it. */
  readonly fromRoot: string | null;
}
