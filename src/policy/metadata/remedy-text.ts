/*
 * Words the remedies that remedies.ts chooses. Each remedy has two forms. JSON and the errors of the library have one
 * line for each refusal. A terminal has complete commands, which all refusals with that remedy share.
 */
import { reasonText } from '../../basics/next-command.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { offer, type Candidate } from '../commands/candidate.js';
import {
  hasOption,
  hasSnapshotFile,
  metadataCall,
  optionsOf,
  renderCommand,
  withOptions,
  withoutOptions,
  type CommandCall,
} from '../commands/command-call.js';
import { diagnosisAfterCall, planOutFor } from '../commands/diagnose-call.js';
import { offersTrust, refusalsToTrust, type RefusalAdvice, type WayOut } from './remedies.js';
import { isMajorityReason, TRUST_FLAG } from './staleness.js';

/** The commands that a terminal can suggest. Each is derived from the refused command. */
export interface Commands {
  /** The refused command. */
  readonly call: CommandCall;
  /** The same command, as a dry run. */
  readonly dryRun: CommandCall;
  /** Fetch a snapshot and repeat the command with it. */
  readonly refresh: readonly CommandCall[];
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
  readonly terminal: (commands: Commands) => Candidate;
  /** Introduces `--trust-metadata`, if `offersTrust` allows that option. */
  readonly trust?: Omit<Candidate, 'commands'>;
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
const MOUNT_VOLUME =
  'Mount that volume, and run the command again. If it uses a saved batch, plan that again';
const READ_RECORDS =
  'Give one settle the volumes of all replicas, or take the inventories with --records and plan again';
const GIVE_REPLICAS =
  'Add the log directories of the other replicas, or follow "malachi diagnose" on all volumes';

const IF_CURRENT = { reason: 'If the metadata is current', dataLoss: false };
const IF_SEAL_IS_RIGHT = { reason: 'Only if the metadata is current and correct', dataLoss: true };
const CONFIRM_SEAL = {
  reason: 'To confirm the seal, and remove those records from every replica',
  dataLoss: true,
};

const WORDING: Readonly<Record<WayOut, Wording>> = {
  own_state: {
    line: () => OMIT_METADATA,
    terminal: usingRaftState,
  },
  overrule: {
    line: ({ metadataOptions }) => `To use the Raft state, omit ${metadataOptions}`,
    terminal: usingRaftState,
    trust: { reason: 'To overrule the Raft state', dataLoss: true },
  },
  salvage: {
    line: () =>
      `The nodes' ${HAS_THIS_SEAL}, run "malachi diagnose" on the same volumes with --plan-out plan.json --salvage-raft`,
    terminal: ({ call }) =>
      offer(
        `The ${HAS_THIS_SEAL}:`,
        diagnosisAfterCall(call, [planOutFor(call), { flag: '--salvage-raft' }]),
      ),
    trust: { reason: 'To enforce the seal', dataLoss: true },
  },
  diagnose: {
    line: () => 'Start no node, and run "malachi diagnose" on all volumes',
    terminal: ({ call }) =>
      offer(
        'The Raft state may be old. Start no node, and check all volumes:',
        diagnosisAfterCall(call),
      ),
    trust: IF_CURRENT,
  },
  refresh: {
    line: ({ fetch }) =>
      `Refresh the metadata with ${fetch}, but start no node for that unless "malachi diagnose" allows it`,
    terminal: ({ refresh }) =>
      offer(
        'Refresh the metadata, if a node is running or a diagnosis allows a start:',
        ...refresh,
      ),
    trust: IF_CURRENT,
  },
  all_raft: {
    line: () => 'Run "malachi diagnose" with the Raft directories of all nodes',
    terminal: ({ call }) =>
      offer('Diagnose with the Raft directories of all nodes:', diagnosisAfterCall(call)),
  },
  upgrade: {
    line: ({ fetch }) => `${UPGRADE_OR_FETCH} with ${fetch}`,
    terminal: ({ refresh }) => offer(`${UPGRADE_OR_FETCH}:`, ...refresh),
  },
  majority: {
    line: ({ fetch }) =>
      `${CHECK_SNAPSHOT}: if a node is running, refresh it with ${fetch}. ${NO_START}`,
    terminal: ({ refresh }) =>
      offer(`${NO_START}. ${CHECK_SNAPSHOT}. To refresh it, if a node is running:`, ...refresh),
    trust: CONFIRM_SEAL,
  },
  committed_majority: {
    line: () => IS_COMMITTED,
    terminal: ({ call }) =>
      offer(`${IS_COMMITTED}. To review the cluster first:`, diagnosisAfterCall(call)),
    trust: CONFIRM_SEAL,
  },
  unreadable_majority: {
    line: () => FIX_READ_ERROR,
    terminal: () => offer(`${FIX_READ_ERROR}.`),
    trust: CONFIRM_SEAL,
  },
  unmounted_majority: {
    line: () => MOUNT_VOLUME,
    terminal: () => offer(`${MOUNT_VOLUME}.`),
    trust: CONFIRM_SEAL,
  },
  unread_majority: {
    line: () => READ_RECORDS,
    terminal: () => offer(`${READ_RECORDS}.`),
    trust: CONFIRM_SEAL,
  },
  absent_majority: {
    line: () => GIVE_REPLICAS,
    terminal: () => offer(`${GIVE_REPLICAS}.`),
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

function usingRaftState({ dryRun }: Commands): Candidate {
  // No option overrides the key of a cluster file, and an inventory has no Raft state.
  const isFromClusterFile = dryRun.options?.some(
    ({ flag, cluster }) => flag === '--metadata' && cluster,
  );
  if (isFromClusterFile || hasOption(dryRun, '--inventory')) return offer(`${OMIT_METADATA}.`);

  return offer(
    `To use the nodes' Raft state${hasSnapshotFile(dryRun) ? ', without --metadata' : ''}:`,
    withoutOptions(dryRun, ['--metadata', '--ra-dir', '--plan']),
  );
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
  if (trust && offersTrust(advice))
    sentences.push(`${reasonText(trust)}, add ${TRUST_FLAG} ${segment}`);
  return sentences.join('. ');
}

/** Words the remedy of one group of `groupByRemedy` for a terminal, followed by any offer of `--trust-metadata`. */
export function terminalOffers(
  remedy: WayOut,
  group: readonly RefusalAdvice[],
  commands: Commands,
): Candidate[] {
  const offers = [WORDING[remedy].terminal(commands)];

  const trustable = refusalsToTrust(remedy, group);
  // These refusals have the same `wayOut`. It can differ from the group's: `overrule` is grouped with `own_state`.
  const trust = trustWording(trustable);
  if (trust) {
    const options = optionsOf(TRUST_FLAG, new Set(trustable.map(({ segment }) => segment)));
    // The finding has counted the records that a confirmation removes, so no further dry run is needed.
    const call = isMajorityReason(remedy) ? commands.call : commands.dryRun;
    offers.push({ ...trust, reason: `${trust.reason}:`, commands: [withOptions(call, options)] });
  }
  return offers;
}
