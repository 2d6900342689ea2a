/** The error in an invalid frame. Malachi before 0.26 reports only the first three. */
export type FrameFault =
  | 'bad_magic'
  | 'bad_crc'
  | 'bad_payload'
  | 'bad_offset'
  | 'bad_length'
  | 'batch_too_large'
  | 'unknown_version'
  | 'bad_attributes'
  | 'unknown_codec';

/**
 * Why a scan stopped: `eof` at the end of the file (possibly inside a frame), `blank` if only zeros
 * remain, or the error in the first invalid frame.
 */
export type Halt = 'eof' | 'blank' | FrameFault;
