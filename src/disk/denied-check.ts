import type { OpenFileCheck } from './disk.js';

/** A check that failed for lack of permission. The files' owner or root could complete it. */
export type DeniedCheck = Extract<OpenFileCheck, { kind: 'unknown' }> & { readonly isDenied: true };

export function deniedCheck(reason: string): DeniedCheck {
  return { kind: 'unknown', reason, isDenied: true };
}

export function isDenied(check: OpenFileCheck): check is DeniedCheck {
  return 'isDenied' in check;
}
