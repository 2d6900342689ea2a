/*
 * Advice may rely on the behaviour of a release only if no node can run an earlier one. The machine version and the
 * format of a log directory prove that, because neither ever falls. A manifest does not: a node can be rolled back.
 */
import { DEFAULT_RULES, rulesOf, type ServerRules } from '../format/server-rules.js';
import type { Snapshot } from './snapshot.js';

/** The rules of the oldest release that the cluster can run. */
export function assuredRules(snapshot: Pick<Snapshot, 'assuredRules'> | null): ServerRules {
  return snapshot?.assuredRules ?? DEFAULT_RULES;
}

/** Records that the cluster runs at least these releases. Returns the same snapshot if that is known already. */
export function withRequiredReleases(snapshot: Snapshot, releases: readonly string[]): Snapshot {
  const known = assuredRules(snapshot);
  const rules = rulesOf(known.since, ...releases);
  return rules === known ? snapshot : { ...snapshot, assuredRules: rules };
}
