/* What became of each record that the drill sent, and whether a consumer's result agrees. */
import type { LogRecord } from './client/wire.ts';

/**
 * - `acknowledged`: consumers must get the record.
 * - `unacknowledged`: consumers may get it.
 * - `destroyed`: it was acknowledged, and the incident then destroyed every copy.
 * - `expired`: consumers must not get it.
 * - `resealed`: it expired, and a seal then covered its offset again. Consumers must not get it.
 */
export type Fate = 'acknowledged' | 'unacknowledged' | 'destroyed' | 'expired' | 'resealed';

/** By key, in the order of sending. A key is `TOPIC:NUMBER`. */
export type Ledger = Map<string, Fate>;

/** The end of every value. */
export const PADDING = ` ${'x'.repeat(20)}`;

/** Differs from the key, and from every other value, so that a search of the files finds it. */
export const valueOf = (key: string): string => key + PADDING;

export function keysOf(ledger: Ledger, topic: string, fate?: Fate): string[] {
  return [...ledger.keys()].filter(
    (key) => key.startsWith(`${topic}:`) && (fate === undefined || ledger.get(key) === fate),
  );
}

export function setFate(ledger: Ledger, keys: readonly string[], fate: Fate): void {
  for (const key of keys) ledger.set(key, fate);
}

/** Creates records, and enters them as unacknowledged. */
export function newRecords(ledger: Ledger, topic: string, length: number) {
  const first = keysOf(ledger, topic).length;
  const keys = Array.from({ length }, (_, at) => `${topic}:${String(first + at).padStart(5, '0')}`);
  setFate(ledger, keys, 'unacknowledged');
  return keys.map((key) => ({ key, value: valueOf(key) }));
}

/** Lists how the records that a consumer read from the start of a topic contradict the ledger. */
export function audit(ledger: Ledger, topic: string, read: readonly LogRecord[]): string[] {
  const sent = new Set(keysOf(ledger, topic));
  const genuine = read.flatMap(({ key, value }) =>
    key !== null && sent.has(key) && value === valueOf(key) ? [key] : [],
  );
  const seen = new Set(genuine);
  const resealed = keysOf(ledger, topic, 'resealed');
  const expired = new Set([...keysOf(ledger, topic, 'expired'), ...resealed]);
  // A placeholder is empty, and may only stand for a destroyed or a resealed record.
  const placeholders = Math.min(
    read.filter(({ value }) => value === '').length,
    keysOf(ledger, topic, 'destroyed').length + resealed.length,
  );
  const acknowledged = [...seen].filter((key) => ledger.get(key) === 'acknowledged');
  const counts = {
    missing: keysOf(ledger, topic, 'acknowledged').length - acknowledged.length,
    'expired but served': genuine.filter((key) => expired.has(key)).length,
    foreign: read.length - genuine.length - placeholders,
    duplicated: genuine.length - seen.size,
    'out of order': acknowledged.filter((key, at) => key < (acknowledged[at - 1] ?? key)).length,
  };
  return Object.entries(counts)
    .filter(([, count]) => count > 0)
    .map(([problem, count]) => `${topic}: ${count} ${problem}`);
}
