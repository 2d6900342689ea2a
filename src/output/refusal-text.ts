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
  TRUST_FLAG,
  type RefusalAdvice,
  type WayOut,
} from '../policy/metadata/staleness.js';
import { METADATA_LINE, diagnoseCommandLine } from './command-line.js';
import type { RunView } from './page.js';
import { paragraphs, suggestCommand } from './prose.js';
import { shortenedLines } from './long-lists.js';

type Offer = readonly [purpose: string, command: string | null];

const SALVAGE = [{ flag: '--plan-out', value: 'plan.json' }, { flag: '--salvage-raft' }];

/** Segments with the same way out share its commands. */
export function renderRefusals(
  refusals: readonly RefusalAdvice[],
  { call, style }: RunView,
): string {
  return [...groupBy(refusals, ({ wayOut }) => wayOut)]
    .flatMap(([wayOut, group]) => {
      const findings = new Set(group.map(({ finding }) => `malachi: ${finding}.`));
      const hints = new Set(group.flatMap(({ hint }) => (hint ? `${hint}.` : [])));
      const offers = offersFor(wayOut, new Set(group.map(({ segment }) => segment)), call);
      return [
        paragraphs([...shortenedLines([...findings], 'refusals'), ...hints], style),
        ...offers.map(([purpose, command]) =>
          command === null
            ? paragraphs([`${purpose}.`], style)
            : suggestCommand(purpose, command, style),
        ),
      ];
    })
    .join('');
}

function offersFor(wayOut: WayOut, segments: ReadonlySet<string>, call: CommandCall): Offer[] {
  // The operator has not yet seen what these commands would change, so they are dry runs.
  const dryRun = withoutOptions(call, ['--apply', '--yes']);
  const trusting = renderCommand(withOptions(dryRun, optionsOf(TRUST_FLAG, segments)));
  const ifCurrent: Offer = ['If the metadata is current', trusting];
  switch (wayOut) {
    case 'own_state':
      return [usingRaftState(dryRun)];
    case 'overrule':
      return [usingRaftState(dryRun), [`${DATA_LOSS}to overrule the Raft state`, trusting]];
    case 'salvage':
      return [
        [
          'The Raft state has this seal, and may be an old backup. To keep the records',
          diagnoseCommandLine(call, SALVAGE),
        ],
        [`${DATA_LOSS}to enforce the seal`, trusting],
      ];
    case 'diagnose':
      return [
        [
          'The Raft state may be old. Start no node, and check all volumes',
          diagnoseCommandLine(call),
        ],
        ifCurrent,
      ];
    case 'refresh':
      return [
        ['Refresh the metadata, if a node is running or a diagnosis allows a start', METADATA_LINE],
        ifCurrent,
      ];
    case 'all_raft':
      return [['Diagnose with the Raft directories of all nodes', diagnoseCommandLine(call)]];
    case 'upgrade':
      return [['Upgrade malachi, or fetch the metadata from a running node', METADATA_LINE]];
  }
}

function usingRaftState(call: CommandCall): Offer {
  // No option overrides the key of a cluster file, and an inventory has no Raft state.
  const isFixed =
    hasOption(call, '--inventory') ||
    call.options?.some(({ flag, cluster }) => flag === '--metadata' && cluster);
  return isFixed
    ? [OMIT_METADATA, null]
    : [
        "To use the nodes' Raft state",
        renderCommand(withoutOptions(call, ['--metadata', '--ra-dir', '--plan'])),
      ];
}
