/** What nodes before 0.26 find wrong with a frame. */
export type OlderFault = 'bad_magic' | 'bad_crc' | 'bad_payload';

const NEWER_FAULTS = [
  'bad_offset',
  'bad_length',
  'batch_too_large',
  'unknown_version',
  'bad_attributes',
  'unknown_codec',
] as const;
export type NewerFault = (typeof NEWER_FAULTS)[number];
export type FrameFault = OlderFault | NewerFault;

/**
 * Why a walk ended: `eof` if the bytes ran out (at a frame's end or inside one), `blank` if nothing but
 * zeros is left, else the fault of the frame it could not read.
 */
export type Halt = OlderHalt | NewerFault;
export type OlderHalt = 'eof' | 'blank' | OlderFault;

export function isNewerFault(word: string): word is NewerFault {
  return (NEWER_FAULTS as readonly string[]).includes(word);
}

/** For programs, which may know no other words: to older nodes, no frame starts where newer ones find such a fault. */
export function olderWord<Word extends string>(
  word: Word,
): Exclude<Word, NewerFault> | 'bad_magic' {
  return isNewerFault(word) ? 'bad_magic' : (word as Exclude<Word, NewerFault>);
}
