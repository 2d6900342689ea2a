/*
 * Lays out the refusals of the write gate: the reasons first, and then each command on its own line.
 * The words are in policy/metadata/remedy-text.ts.
 */
import type { Candidate } from '../policy/commands/candidate.js';
import { valuesOf, withoutOptions, type CommandCall } from '../policy/commands/command-call.js';
import { freshDryRun, snapshotCalls } from '../policy/commands/next-calls.js';
import { groupByRemedy, stoppedNodeLast, type RefusalAdvice } from '../policy/metadata/remedies.js';
import { terminalOffers } from '../policy/metadata/remedy-text.js';
import { addingTargets, type GuessedTargets } from '../policy/advice/next/missing-nodes.js';
import type { RunView } from './page.js';
import { paragraphs } from './prose.js';
import { shortenedLines } from './long-lists.js';
import { renderNext } from './next.js';
import type { Style } from './style.js';
import { splitNodeValue } from '../policy/commands/node-value.js';

/**
 * Segments with the same remedy share its commands.
 *
 * @param peers the likely targets of the replicas that were not read.
 */
export function renderRefusals(
  refusals: readonly RefusalAdvice[],
  { call, style }: RunView,
  peers?: GuessedTargets,
): string {
  // The operator has not yet seen what a suggested command would change.
  const dryRun = withoutOptions(call, ['--apply', '--yes']);

  return [...groupByRemedy(refusals)]
    .flatMap(([remedy, group]) => {
      const offers = terminalOffers(remedy, group, {
        call,
        dryRun,
        refresh: refreshCalls(group, call),
      });
      const needsPeers = peers !== undefined && group.some(({ needsPeer }) => needsPeer);
      if (needsPeers) offers.unshift(...peerOffers(call, peers));

      return [renderFindings(group, style), renderNext(offers, style)];
    })
    .join('');
}

function renderFindings(group: readonly RefusalAdvice[], style: Style): string {
  const findings = new Set(group.map(({ finding }) => `malachi: ${finding}.`));
  const hints = new Set(group.flatMap(({ hint }) => (hint ? `${hint}.` : [])));
  return paragraphs([...shortenedLines([...findings], 'refusals'), ...hints], style);
}

function peerOffers(call: CommandCall, peers: GuessedTargets): Candidate[] {
  const complete = withoutOptions(freshDryRun(call), ['--partial']);
  return addingTargets(complete, peers, 'Include the other replicas first.');
}

function refreshCalls(group: readonly RefusalAdvice[], call: CommandCall): CommandCall[] {
  const nodes = group.flatMap((advice) => advice.nodes ?? []);
  const givenNodes = valuesOf(call, '--node').flatMap((value) => splitNodeValue(value)?.node ?? []);
  // A saved batch keeps its old seals, so the new snapshot replaces it.
  const repeated = withoutOptions(freshDryRun(call), ['--plan']);
  return snapshotCalls(repeated, stoppedNodeLast(nodes, givenNodes));
}
