/* Lays out the refusals of the write gate: the reasons first, and then each command on its own line. */
import { DATA_LOSS } from '../basics/next-command.js';
import {
  hasOption,
  hasSnapshotFile,
  optionsOf,
  renderCommand,
  valuesOf,
  withOptions,
  withoutOptions,
  type CommandCall,
} from '../policy/common/command-call.js';
import {
  OMIT_METADATA,
  groupByRemedy,
  type RefusalAdvice,
  type WayOut,
} from '../policy/metadata/remedies.js';
import { TRUST_FLAG } from '../policy/metadata/staleness.js';
import { diagnoseCommandLine, freshDryRun, snapshotLines } from './command-line.js';
import type { RunView } from './page.js';
import { paragraphs, suggestCommands } from './prose.js';
import { shortenedLines } from './long-lists.js';

type Offer = readonly [purpose: string, ...commands: string[]];

const SALVAGE = [{ flag: '--plan-out', value: 'plan.json' }, { flag: '--salvage-raft' }];

/**
 * Segments with the same remedy share its commands.
 *
 * @param isSnapshotOffered the result has already printed the command that fetches a snapshot.
 */
export function renderRefusals(
  refusals: readonly RefusalAdvice[],
  { call, style }: RunView,
  isSnapshotOffered = false,
): string {
  return [...groupByRemedy(refusals)]
    .flatMap(([wayOut, group]) => {
      const findings = new Set(group.map(({ finding }) => `malachi: ${finding}.`));
      const hints = new Set(group.flatMap(({ hint }) => (hint ? `${hint}.` : [])));
      const offers = [
        remedyFor(wayOut, group, call, isSnapshotOffered),
        ...overridesFor(wayOut, group, call),
      ];
      return [
        paragraphs([...shortenedLines([...findings], 'refusals'), ...hints], style),
        ...offers.map(([purpose, ...commands]) =>
          commands.length === 0
            ? paragraphs([`${purpose}.`], style)
            : suggestCommands(purpose, commands, style),
        ),
      ];
    })
    .join('');
}

function remedyFor(
  wayOut: WayOut,
  group: readonly RefusalAdvice[],
  call: CommandCall,
  isSnapshotOffered: boolean,
): Offer {
  const nodes = peersFirst(
    group.flatMap((advice) => advice.nodes ?? []),
    call,
  );
  // A saved batch keeps its old seals, so the new snapshot replaces it.
  const repeated = withoutOptions(freshDryRun(call), ['--plan']);
  const fetching = isSnapshotOffered ? [] : snapshotLines(repeated, nodes);
  switch (wayOut) {
    case 'own_state':
    case 'overrule':
      return usingRaftState(dryRunOf(call));
    case 'salvage':
      return [
        'The Raft state has this seal, and may be an old backup. To keep the records',
        diagnoseCommandLine(call, SALVAGE),
      ];
    case 'diagnose':
      return [
        'The Raft state may be old. Start no node, and check all volumes',
        diagnoseCommandLine(call),
      ];
    case 'refresh':
      return [
        'Refresh the metadata, if a node is running or a diagnosis allows a start',
        ...fetching,
      ];
    case 'all_raft':
      return ['Diagnose with the Raft directories of all nodes', diagnoseCommandLine(call)];
    case 'upgrade':
      return ['Upgrade malachi, or fetch the metadata from a running node', ...fetching];
  }
}

/** A node that is given alone is the stopped one, so it cannot supply a snapshot. */
function peersFirst(nodes: readonly string[], call: CommandCall): readonly string[] {
  const [given, another] = valuesOf(call, '--node');
  if (given === undefined || another !== undefined) return nodes;
  return [...nodes.filter((node) => !given.startsWith(`${node}=`)), ...nodes];
}

function overridesFor(wayOut: WayOut, group: readonly RefusalAdvice[], call: CommandCall): Offer[] {
  const trusting = (purpose: string, refusals: readonly RefusalAdvice[]): Offer[] => {
    const options = optionsOf(TRUST_FLAG, new Set(refusals.map(({ segment }) => segment)));
    return options.length > 0
      ? [[purpose, renderCommand(withOptions(dryRunOf(call), options))]]
      : [];
  };
  if (wayOut === 'salvage') return trusting(`${DATA_LOSS}to enforce the seal`, group);
  if (wayOut === 'own_state')
    return trusting(
      `${DATA_LOSS}to overrule the Raft state`,
      group.filter((advice) => advice.wayOut === 'overrule'),
    );
  // A refusal of another kind shows that the metadata is not current.
  const mayBeCurrent =
    (wayOut === 'diagnose' || wayOut === 'refresh') &&
    group.every((advice) => advice.wayOut === wayOut);
  return mayBeCurrent
    ? trusting(
        'If the metadata is current',
        group.filter(({ isOutdated }) => !isOutdated),
      )
    : [];
}

/** The operator has not yet seen what a suggested command would change. */
function dryRunOf(call: CommandCall): CommandCall {
  return withoutOptions(call, ['--apply', '--yes']);
}

function usingRaftState(call: CommandCall): Offer {
  // No option overrides the key of a cluster file, and an inventory has no Raft state.
  const isFixed =
    hasOption(call, '--inventory') ||
    call.options?.some(({ flag, cluster }) => flag === '--metadata' && cluster);
  return isFixed
    ? [OMIT_METADATA]
    : [
        `To use the nodes' Raft state${hasSnapshotFile(call) ? ', without --metadata' : ''}`,
        renderCommand(withoutOptions(call, ['--metadata', '--ra-dir', '--plan'])),
      ];
}
