/** A command that continues a recovery. */
export interface NextCommand {
  /** A complete shell line. It ends with `malachi diagnose` or `malachi apply`. */
  readonly command: string;
  /** The command gives up records or metadata, or writes a plan that does. */
  readonly dataLoss: boolean;
  /** What the command does, and the evidence for it, in full sentences. */
  readonly reason: string;
}

/** Starts the text of a step, choice or command that discards records. */
export const DATA_LOSS = 'DATA LOSS: ';

/** A text without its label for data loss, so that a phrase can still be put in front of it. */
export type Reason = Omit<NextCommand, 'command'>;

export function reasonText({ reason, dataLoss }: Reason): string {
  return dataLoss ? DATA_LOSS + reason.charAt(0).toLowerCase() + reason.slice(1) : reason;
}
