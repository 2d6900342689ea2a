/** Frame errors reported by Malachi before 0.26. */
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
 * Why a scan stopped: `eof` at the end of the file (possibly inside a frame), `blank` if only zeros
 * remain, or the error in the first invalid frame.
 */
export type Halt = OlderHalt | NewerFault;
export type OlderHalt = 'eof' | 'blank' | OlderFault;

export function isNewerFault(word: string): word is NewerFault {
  return (NEWER_FAULTS as readonly string[]).includes(word);
}

/**
 * Maps errors added in 0.26 to `bad_magic`, as older servers would report them. Existing API
 * clients may not know the newer values.
 */
export function toLegacyFault<Word extends string>(
  word: Word,
): Exclude<Word, NewerFault> | 'bad_magic' {
  return isNewerFault(word) ? 'bad_magic' : (word as Exclude<Word, NewerFault>);
}
