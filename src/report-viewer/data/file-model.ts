/* The part of the report's view model that describes log files. */
import type { Tone } from './tone.js';

export interface FileDetails {
  readonly name: string;
  readonly bytes: number;
  readonly records: number;
  readonly state: string;
  readonly tone: Tone;
  /** Defects that a node's verification accepts, such as a frame that cannot be decoded. */
  readonly faults: readonly Pick<DamageDetails, 'position' | 'reason'>[];
  readonly damage: DamageDetails | null;
}

export interface DamageDetails {
  /** `torn` if the bytes look like an interrupted write, and no later record follows. */
  readonly kind: 'torn' | 'corrupt';
  readonly position: number;
  readonly reason: string;
  readonly goodBytes: number;
  readonly damagedBytes: number;
  readonly recoverableBytes: number;
  readonly blankBytes: number;
  /**
   * One character per equal-sized slice of the file: `#` intact, `!` corrupt, `+` recoverable, `*`
   * both corrupt and recoverable, `.` blank.
   */
  readonly picture: string;
  /** The bytes around the corruption. */
  readonly hex: HexView;
}

export interface HexView {
  /** Position of the first byte. */
  readonly start: number;
  /** Two hex digits per byte, or `··` for a redacted byte. */
  readonly bytes: string;
  /** The positions that are neither intact, recoverable nor blank. The ends are exclusive. */
  readonly corruptRanges: readonly { readonly start: number; readonly end: number }[];
}
