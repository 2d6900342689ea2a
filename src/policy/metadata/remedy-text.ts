/*
 * Words the remedies that remedies.ts chooses. Each remedy has two forms. JSON and the errors of the library have one
 * line for each refusal. A terminal has complete commands, which all refusals with that remedy share.
 */
import { DATA_LOSS } from '../../basics/next-command.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import {
  hasOption,
  hasSnapshotFile,
  metadataCall,
  optionsOf,
  renderCommand,
  withOptions,
  withoutOptions,
  type CommandCall,
  type GivenOption,
} from '../common/command-call.js';
import { offersTrust, refusalsToTrust, type RefusalAdvice, type WayOut } from './remedies.js';
import { isMajorityReason, TRUST_FLAG } from './staleness.js';

/** What the commands achieve, without final punctuation, and then each command line. */
export type Offer = readonly [purpose: string, ...commands: string[]];

/** The commands that a terminal can suggest. Each is derived from the refused command. */
export interface Commands {
  /** The refused command. */
  readonly call: CommandCall;
  /** The same command, as a dry run. */
  readonly dryRun: CommandCall;
  /** Returns the `diagnose` command for the same inputs, with further options. */
  readonly diagnose: (options?: readonly GivenOption[]) => string;
  /** Fetch a snapshot and repeat the command with it. */
  readonly refresh: readonly string[];
}

/** The variable parts of the one-line form, which does not know the refused command. */
interface LineParts {
  /** The command that fetches a snapshot, in quotes. */
  readonly fetch: string;
  /** The options that supply the metadata in doubt. */
  readonly metadataOptions: string;
}

interface Wording {
  readonly line: (parts: LineParts) => string;
  readonly terminal: (commands: Commands) => Offer;
  /** Introduces `--trust-metadata`, if `offersTrust` allows that option. */
  readonly trust?: { readonly line: string; readonly terminal: string };
}

const OMIT_METADATA =
  'Run the command again without --metadata and --ra-dir, or their keys in a cluster file';
const HAS_THIS_SEAL = 'Raft state has this seal, and may be an old backup. To keep the records';
const UPGRADE_OR_FETCH = 'Upgrade malachi, or fetch the metadata from a running node';
const NO_START =
  'Start no stopped replica yet, because the server would truncate those records without a backup';
const IS_COMMITTED = `The Raft state has this seal. ${NO_START}`;
const CHECK_SNAPSHOT = 'The metadata may be old or mistyped';
const FIX_READ_ERROR =
  'Fix the read error, and run the command again. If it uses a saved batch, plan that again';

const SALVAGE_OPTIONS = [{ flag: '--plan-out', value: 'plan.json' }, { flag: '--salvage-raft' }];

const inBothForms = (text: string) => ({ line: text, terminal: text });
const IF_CURRENT = inBothForms('If the metadata is current');
const IF_SEAL_IS_RIGHT = inBothForms(`${DATA_LOSS}only if the metadata is current and correct`);
const CONFIRM_SEAL = inBothForms(
  `${DATA_LOSS}to confirm the seal, and remove those records from every replica`,
);

const WORDING: Readonly<Record<WayOut, Wording>> = {
  own_state: {
    line: () => OMIT_METADATA,
    terminal: usingRaftState,
  },
  overrule: {
    line: ({ metadataOptions }) => `To use the Raft state, omit ${metadataOptions}`,
    terminal: usingRaftState,
    trust: {
      line: `${DATA_LOSS}to overrule it`,
      terminal: `${DATA_LOSS}to overrule the Raft state`,
    },
  },
  salvage: {
    line: () =>
      `The nodes' ${HAS_THIS_SEAL}, run "malachi diagnose" on the same volumes with --plan-out plan.json --salvage-raft`,
    terminal: ({ diagnose }) => [`The ${HAS_THIS_SEAL}`, diagnose(SALVAGE_OPTIONS)],
    trust: inBothForms(`${DATA_LOSS}to enforce the seal`),
  },
  diagnose: {
    line: () => 'Start no node, and run "malachi diagnose" on all volumes',
    terminal: ({ diagnose }) => [
      'The Raft state may be old. Start no node, and check all volumes',
      diagnose(),
    ],
    trust: IF_CURRENT,
  },
  refresh: {
    line: ({ fetch }) =>
      `Refresh the metadata with ${fetch}, but start no node for that unless "malachi diagnose" allows it`,
    terminal: ({ refresh }) => [
      'Refresh the metadata, if a node is running or a diagnosis allows a start',
      ...refresh,
    ],
    trust: IF_CURRENT,
  },
  all_raft: {
    line: () => 'Run "malachi diagnose" with the Raft directories of all nodes',
    terminal: ({ diagnose }) => ['Diagnose with the Raft directories of all nodes', diagnose()],
  },
  upgrade: {
    line: ({ fetch }) => `${UPGRADE_OR_FETCH} with ${fetch}`,
    terminal: ({ refresh }) => [UPGRADE_OR_FETCH, ...refresh],
  },
  majority: {
    line: ({ fetch }) =>
      `${CHECK_SNAPSHOT}: if a node is running, refresh it with ${fetch}. ${NO_START}`,
    terminal: ({ refresh }) => [
      `${NO_START}. ${CHECK_SNAPSHOT}. To refresh it, if a node is running`,
      ...refresh,
    ],
    trust: CONFIRM_SEAL,
  },
  committed_majority: {
    line: () => IS_COMMITTED,
    terminal: ({ diagnose }) => [`${IS_COMMITTED}. To review the cluster first`, diagnose()],
    trust: CONFIRM_SEAL,
  },
  unreadable_majority: {
    line: () => FIX_READ_ERROR,
    terminal: () => [FIX_READ_ERROR],
    trust: CONFIRM_SEAL,
  },
};

/** Returns the words that precede the offer of `--trust-metadata`. The refusals must have the same `wayOut`. */
function trustWording(refusals: readonly RefusalAdvice[]): Wording['trust'] {
  const [first] = refusals;
  const trust = first && WORDING[first.wayOut].trust;
  const canDiscard = refusals.some(({ isSealInDoubt }) => isSealInDoubt);
  return trust === IF_CURRENT && canDiscard ? IF_SEAL_IS_RIGHT : trust;
}

function usingRaftState({ dryRun }: Commands): Offer {
  // No option overrides the key of a cluster file, and an inventory has no Raft state.
  const isFromClusterFile = dryRun.options?.some(
    ({ flag, cluster }) => flag === '--metadata' && cluster,
  );
  if (isFromClusterFile || hasOption(dryRun, '--inventory')) return [OMIT_METADATA];

  return [
    `To use the nodes' Raft state${hasSnapshotFile(dryRun) ? ', without --metadata' : ''}`,
    renderCommand(withoutOptions(dryRun, ['--metadata', '--ra-dir', '--plan'])),
  ];
}

/**
 * Words a refusal as one line, for JSON and for errors of the library.
 *
 * @param snapshot `null` if the seal is from a saved batch.
 */
export function refusalText(advice: RefusalAdvice, snapshot: Snapshot | null): string {
  const { segment, finding, hint, wayOut, nodes } = advice;
  const { line } = WORDING[wayOut];
  const trust = trustWording([advice]);
  const fetch = `"${renderCommand(metadataCall(nodes))}"`;
  const metadataOptions = snapshot
    ? '--metadata and --ra-dir, and their keys in a cluster file'
    : '--plan';

  const sentences = [finding];
  if (hint) sentences.push(hint);
  sentences.push(line({ fetch, metadataOptions }));
  if (trust && offersTrust(advice)) sentences.push(`${trust.line}, add ${TRUST_FLAG} ${segment}`);
  return sentences.join('. ');
}

/** Words the remedy of one group of `groupByRemedy` for a terminal, followed by any offer of `--trust-metadata`. */
export function terminalOffers(
  remedy: WayOut,
  group: readonly RefusalAdvice[],
  commands: Commands,
): Offer[] {
  const offers = [WORDING[remedy].terminal(commands)];

  const trustable = refusalsToTrust(remedy, group);
  // These refusals have the same `wayOut`. It can differ from the group's: `overrule` is grouped with `own_state`.
  const trust = trustWording(trustable);
  if (trust) {
    const options = optionsOf(TRUST_FLAG, new Set(trustable.map(({ segment }) => segment)));
    // The finding has counted the records that a confirmation removes, so no further dry run is needed.
    const call = isMajorityReason(remedy) ? commands.call : commands.dryRun;
    offers.push([trust.terminal, renderCommand(withOptions(call, options))]);
  }
  return offers;
}
