/* The options of `planOverrun` and `settle`. They are checked before anything is read. */
import { parseCopyKey } from '../control-plane/copy-key.js';
import { InvalidInputError } from '../errors.js';
import { metadataSearch } from '../operations/cluster/metadata-search.js';
import { PLANNING_FLAGS } from '../operations/settle/planning-flags.js';
import { DEFAULT_BATCH_SIZE } from '../policy/commands/plan-defaults.js';
import {
  listOf,
  parseClusterOptions,
  quarantineOf,
  requireInteger,
  requireKnownOptions,
  runnerOf,
  textOf,
  type ClusterOptions,
  type HostOptions,
  type OneOrMore,
} from './cluster-options.js';

/** The options with which `planOverrun` and `settle` select a batch. */
export interface OverrunOptions extends Omit<ClusterOptions, 'jobs'>, HostOptions {
  /** Files that `malachi inventory` wrote on other hosts. */
  readonly inventories?: OneOrMore;
  /** Raft directories that are not on the volumes. */
  readonly raDirs?: OneOrMore;
  /** The maximum number of copies in the batch. Defaults to 64. */
  readonly batchSize?: number;
  /** Start after this `SEGMENT/NODE`: the `nextAfter` of the previous batch. `null` starts at the first copy. */
  readonly after?: string | null | undefined;
  /** `false` ends the last batch at the end of the list, instead of filling it from the start. */
  readonly wrap?: boolean;
  /** Skip segments with fewer replicas than this. */
  readonly replicationFactor?: number;
  /** Include segments with a replica on a node that was not given or cannot be reached. */
  readonly partial?: boolean;
  /** Exclude these `SEGMENT/NODE` copies, which their nodes have marked as failed. */
  readonly failed?: OneOrMore;
  /** Segments to change even if their metadata looks stale. */
  readonly trustMetadata?: OneOrMore;
}

/** The options of `malachi plan-overrun`, with the same defaults. */
export interface PlanOverrunOptions extends OverrunOptions {
  /** List, in `keepUp`, the nodes that must stay up while these nodes are down. */
  readonly down?: OneOrMore;
}

/** The options of `malachi settle`, with the same defaults. */
export interface SettleOptions extends OverrunOptions, Pick<ClusterOptions, 'jobs'> {
  /** Change the copies. Without it, the call is a dry run. */
  readonly apply?: boolean;
  /** Confirms `quarantine: false`. */
  readonly yes?: boolean;
  /** Proceed where a running node cannot be detected, as on NFS or macOS. DATA LOSS if one is running. */
  readonly assumeStopped?: boolean;
  /**
   * The backup directory; `./malachi-quarantine` by default. On a remote host, a relative path starts beside the
   * log directory. `false` disables backups and requires `yes`.
   */
  readonly quarantine?: string | false;
  /** The path of a batch that `malachi plan-overrun --json` has saved. */
  readonly plan?: string;
  /** Settle all copies, ignoring `batchSize`. */
  readonly all?: boolean;
  /** Also truncate rot after the seal. */
  readonly dropRot?: boolean;
}

/** The `typeof` of each option, or `null` if its parser checks the value. */
type Types<Options> = Readonly<Record<keyof Options, string | null>>;

const SHARED_TYPES: Types<OverrunOptions> = {
  targets: null,
  nodes: 'object',
  inventories: null,
  metadata: null,
  raDirs: null,
  trustMetadata: null,
  ignoreFormat: 'boolean',
  segments: null,
  batchSize: 'number',
  after: null,
  wrap: 'boolean',
  replicationFactor: 'number',
  partial: 'boolean',
  failed: null,
  hosts: 'object',
  sudo: 'boolean',
  remoteProgram: null,
  parallel: 'number',
  timeoutSeconds: 'number',
  progress: 'object',
  onNote: 'function',
};

const PLAN_TYPES: Types<PlanOverrunOptions> = { ...SHARED_TYPES, down: null };

const SETTLE_TYPES: Types<SettleOptions> = {
  ...SHARED_TYPES,
  jobs: 'number',
  apply: 'boolean',
  yes: 'boolean',
  assumeStopped: 'boolean',
  quarantine: null,
  plan: null,
  all: 'boolean',
  dropRot: 'boolean',
};

/** @throws InvalidInputError */
export function parsePlanOverrunOptions(options: PlanOverrunOptions) {
  requireTypes(options, PLAN_TYPES);
  return { ...parseSelection(options), down: listOf('down', options.down) };
}

/** @throws InvalidInputError; RefusedError if the call would discard data without `yes`. */
export function parseSettleOptions(options: SettleOptions) {
  requireTypes(options, SETTLE_TYPES);
  const plan = options.plan === undefined ? undefined : textOf('plan', options.plan);
  const { inputs, spec } = parseSelection(options, plan);
  if (inputs.nodes.length + listOf('targets', options.targets).length === 0)
    throw new InvalidInputError('targets: expected the volumes to settle, found only inventories');
  if (plan !== undefined) requireNoPlanning(options);
  const runner = runnerOf(options);
  const request = {
    plan: plan ?? null,
    planLimit: options.batchSize,
    all: options.all === true,
    dropRot: options.dropRot === true,
    apply: options.apply === true,
    assumeStopped: options.assumeStopped === true,
    quarantine: quarantineOf(options),
  };
  return { inputs, spec, request, runner };
}

function parseSelection(options: OverrunOptions, batch?: string) {
  const { batchSize = DEFAULT_BATCH_SIZE, after = null, replicationFactor, progress } = options;
  if (progress)
    for (const method of ['begin', 'know', 'advance', 'end'])
      requireType(`progress: ${method}`, Reflect.get(progress, method), 'function');
  const inputs = {
    ...parseClusterOptions(options),
    batchSize: requireInteger('batchSize', batchSize, 1),
    after: after === null ? null : parseCopyKey(textOf('after', after), 'after'),
    wraps: options.wrap !== false,
    replicationFactor:
      replicationFactor === undefined
        ? null
        : requireInteger('replicationFactor', replicationFactor, 1),
    partial: options.partial === true,
    failed: listOf('failed', options.failed).map((text) => parseCopyKey(text, 'failed')),
    trustMetadata: listOf('trustMetadata', options.trustMetadata),
  };
  const search = metadataSearch(listOf('raDirs', options.raDirs), inputs.inventories, batch);
  return { inputs, spec: { search, batch } };
}

/** A flag from the environment is text. Ignoring `apply: 'true'` would turn a change into a dry run. */
function requireTypes(options: object, types: Readonly<Record<string, string | null>>): void {
  requireType('options', options, 'object');
  requireKnownOptions(options, Object.keys(types));
  for (const [option, value] of Object.entries(options)) {
    const type = types[option];
    if (type && value !== undefined) requireType(option, value, type);
  }
}

function requireType(option: string, value: unknown, type: string): void {
  const found = value === null ? 'null' : typeof value;
  if (found !== type)
    throw new InvalidInputError(`${option}: expected the type ${type}, found ${found}`);
}

/** An option that has its default value, such as `partial: false`, is no conflict. */
function requireNoPlanning(options: SettleOptions): void {
  const values = { ...options, wrap: options.wrap === false };
  const [conflict] =
    Object.entries(values).find(
      ([option, value]) => option in PLANNING_FLAGS && [value].flat().some(Boolean),
    ) ?? [];
  if (conflict !== undefined)
    throw new InvalidInputError(
      `${conflict}: cannot be combined with plan, which already defines the batch`,
    );
}
