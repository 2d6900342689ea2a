import type { Filling } from '../../format/healing/filled-record.js';
import type { Run } from './catalogue.js';
import type { MadeRecord } from '../model/made-record.js';

/** A run that holds the records of a span, and where in its file the first of them starts. */
export interface Holder {
  readonly run: Run;
  readonly position: number;
}

/** One reading of the records of a span: all its holders have the same bytes. */
export interface Version {
  readonly bytes: number;
  readonly holders: readonly Holder[];
  /** Of what nobody holds whole: the span's only record, or empty ones in the places of all. */
  readonly made?: MadeRecord | ({ readonly kind: 'filled' } & Filling);
  /** Its records are empty ones in the places of lost ones, from now on or since an earlier repair. */
  readonly isFilled?: boolean;
}
