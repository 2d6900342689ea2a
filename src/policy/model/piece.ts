export type PieceReason = 'missing' | 'differs' | 'damaged_end';

/** Records that one node lacks and another has whole: what to salvage there, and to give to `repair` here. */
export interface Piece {
  /** Node that lacks them. */
  readonly for: string;
  readonly from: string;
  /**
   * `differs`: it has records there, and others have other ones; `damaged_end`: they stood in the damage at the end of its
   * log, which repairing cuts off unless they are preferred.
   */
  readonly reason: PieceReason;
  readonly firstOffset: bigint;
  readonly lastOffset: bigint;
  readonly records: number;
  /** To copy; as near as ranges tell it where they hold more than the piece. */
  readonly bytes: number;
  /** Of the copy that has it, on that one's host. */
  readonly directory: string;
  /** The log root of the node that has it, on its host; `null` where an inventory does not tell. */
  readonly fromRoot: string | null;
}
