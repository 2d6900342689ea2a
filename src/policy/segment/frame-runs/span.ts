import type { PlaceholderSequence } from '../../../format/healing/placeholder.js';
import type { Run } from './catalogue.js';
import type { ReconstructedRecord } from '../model/reconstructed-record.js';
import type { VersionOutline } from '../model/choice.js';

/** A run that contains a span, and the file position of the span's first record. */
export interface Holder {
  readonly run: Run;
  readonly position: number;
}

/** One version of a span's records. All holders have identical bytes. */
export interface Version extends VersionOutline {
  readonly bytes: number;
  readonly holders: readonly Holder[];
  /** Set if no source has the span: a reconstructed frame, or placeholders for all offsets. */
  readonly made?: ReconstructedRecord | ({ readonly kind: 'filled' } & PlaceholderSequence);
}
