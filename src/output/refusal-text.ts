/* Lays out the refusals of the write gate: the reasons first, and then each command on its own line. */
import { groupBy } from '../basics/lists.js';
import { DATA_LOSS } from '../basics/next-command.js';
import {
  hasOption,
  optionsOf,
  renderCommand,
  withOptions,
  withoutOptions,
  type CommandCall,
} from '../policy/common/command-call.js';
import {
  OMIT_METADATA,
  withOneSource,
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
 * Segments with the same way out share its commands.
 *
 * @param isSnapshotOffered the result has already printed the command that fetches a snapshot.
 */
export function renderRefusals(
  refusals: readonly RefusalAdvice[],
  { call, style }: RunView,
  isSnapshotOffered = false,
): string {
  return [...groupBy(withOneSource(refusals), ({ wayOut }) => wayOut)]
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
  const nodes = group.flatMap((advice) => advice.nodes ?? []);
  const fetching = isSnapshotOffered ? [] : snapshotLines(freshDryRun(call), nodes);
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

function overridesFor(wayOut: WayOut, group: readonly RefusalAdvice[], call: CommandCall): Offer[] {
  const segments = new Set(group.map(({ segment }) => segment));
  const trusting = renderCommand(withOptions(dryRunOf(call), optionsOf(TRUST_FLAG, segments)));
  if (wayOut === 'overrule') return [[`${DATA_LOSS}to overrule the Raft state`, trusting]];
  if (wayOut === 'salvage') return [[`${DATA_LOSS}to enforce the seal`, trusting]];
  // One outdated entry shows that the metadata is not current.
  const mayBeCurrent =
    (wayOut === 'diagnose' || wayOut === 'refresh') && !group.some(({ isOutdated }) => isOutdated);
  return mayBeCurrent ? [['If the metadata is current', trusting]] : [];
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
        "To use the nodes' Raft state",
        renderCommand(withoutOptions(call, ['--metadata', '--ra-dir', '--plan'])),
      ];
}
