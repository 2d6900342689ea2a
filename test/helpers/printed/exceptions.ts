/* The reasons for which a printed command may omit an input of the call. Add general reasons only, and never a test. */
import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { hasOption, isPipePath, valuesOf } from '../../../src/policy/commands/command-call.js';
import { isRemote, isWithin, type Input, type Invocation } from './inputs.js';

export interface Advice {
  readonly call: Invocation;
  readonly printed: Invocation;
  /** All the commands in the output. */
  readonly commands: readonly Invocation[];
  /** The whole output, unwrapped. */
  readonly text: string;
}

/** These commands take the paths of single files or copies. */
const FILE_COMMANDS = ['dump', 'inspect', 'recover', 'reindex', 'salvage'];
const DOUBTS_SNAPSHOT =
  /(omit|without) --metadata|Raft state on disk is newer|metadata file omits/i;

const DOUBTS_SEAL = /--trust-metadata/;
const PREFERS_OWN_STATE = /To use the nodes' Raft state|Omit --metadata and --ra-dir/;

const inputsOf = ({ inputs }: Invocation, kind: Input['kind']): Input[] =>
  inputs.filter((input) => input.kind === kind);

const isLocalVolume = (input: Input): boolean => input.flag === '--node' && !isRemote(input);

export const EXCEPTIONS: Readonly<Record<string, (input: Input, advice: Advice) => boolean>> = {
  'the command does not accept the input': ({ flag }, { printed }) =>
    !printed.flags.includes(flag) && !(flag === '--node' && FILE_COMMANDS.includes(printed.name)),

  'the command reaches no host': ({ kind }, { printed }) =>
    kind === 'host option' && !printed.inputs.some(isRemote),

  'the command itself connects to the host': ({ flag }, { printed }) =>
    printed.host !== undefined && ['--timeout', '--parallel'].includes(flag),

  'the command saves the metadata from a source of its own': (_, { printed }) =>
    printed.name === 'metadata' && (hasOption(printed, '--url') || hasOption(printed, '--ra-dir')),

  'the command repairs the Raft state of the volumes, and so reads no other': (
    { flag },
    { printed },
  ) =>
    flag === '--ra-dir' &&
    ['--rebuild-raft', '--salvage-raft'].some((it) => hasOption(printed, it)),

  'the command has the directory to which a link leads': (input, { printed }) =>
    isLocalVolume(input) &&
    existsSync(input.value) &&
    inputsOf(printed, 'target').some(({ value }) => isWithin(realpathSync(input.value), value)),

  'the command explains a term': (_, { printed }) => printed.name === 'explain',

  'a printed command saves a new snapshot': ({ kind }, { printed, commands }) => {
    const saved = commands.flatMap((one) =>
      one.name === 'metadata' ? valuesOf(one, '--out') : [],
    );
    return kind === 'metadata' && valuesOf(printed, '--metadata').some((it) => saved.includes(it));
  },

  'the Raft state replaces a stale snapshot': ({ flag }, { call, printed, text }) =>
    flag === '--metadata' &&
    !hasOption(printed, '--metadata') &&
    // --quiet hides the note that says so.
    (DOUBTS_SNAPSHOT.test(text) || hasOption(call, '--quiet')),

  'a salvage replaces a seal that the files contradict': ({ flag }, { printed, text }) =>
    flag === '--metadata' && hasOption(printed, '--salvage-raft') && DOUBTS_SEAL.test(text),

  "the nodes' Raft state replaces a doubtful one": ({ flag }, { printed, text }) =>
    flag === '--ra-dir' &&
    inputsOf(printed, 'metadata').length === 0 &&
    PREFERS_OWN_STATE.test(text),

  'a file replaces piped input': ({ kind, value }, { printed }) =>
    isPipePath(value) && inputsOf(printed, kind).length > 0,

  // A call that takes the plan names them to override it.
  'the plan records its metadata and its local volumes': (input, { call, printed }) =>
    printed.plan !== undefined &&
    printed.plan !== call.plan &&
    (input.kind === 'metadata'
      ? !hasOption(printed, '--metadata')
      : isLocalVolume(input) && inputsOf(printed, 'target').length === 0),

  'the backups record their local volumes': (input, { printed }) =>
    isLocalVolume(input) &&
    printed.name === 'restore' &&
    printed.plan === undefined &&
    inputsOf(printed, 'quarantine').length > 0 &&
    inputsOf(printed, 'target').length === 0,

  'the run has resumed another, whose quarantine has all the backups': (input, { printed }) =>
    input.kind === 'quarantine' &&
    printed.name === 'restore' &&
    inputsOf(printed, 'quarantine').length > 0 &&
    !isRemote(input) &&
    (!existsSync(input.value) || readdirSync(input.value).length === 0),

  'the command takes one of several quarantines': ({ kind }, { call, printed }) =>
    kind === 'quarantine' &&
    printed.name !== 'restore' &&
    inputsOf(printed, kind).some((one) => call.inputs.some(({ value }) => value === one.value)),

  'the command gives up a node': ({ kind }, { call, printed }) => {
    const givenUp = valuesOf(printed, '--without').length - valuesOf(call, '--without').length;
    const omitted = inputsOf(call, 'target').length - inputsOf(printed, 'target').length;
    return kind === 'target' && omitted > 0 && omitted <= givenUp;
  },

  'the plan or the run has left out a host that did not answer': (input, { call, printed, text }) =>
    input.kind === 'target' &&
    isRemote(input) &&
    (printed.name === 'apply'
      ? hasOption(call, '--without') && inputsOf(printed, 'target').length > 0
      : printed.name === 'restore' && text.includes('"EHOST"')),

  'the step names the host that has the files': (input, { printed, text }) =>
    input.kind === 'target' &&
    isRemote(input) &&
    FILE_COMMANDS.includes(printed.name) &&
    /"host": ?"/.test(text),

  'the restored entries become donors': ({ kind }, { call, printed }) =>
    kind === 'quarantine' &&
    call.name === 'restore' &&
    !hasOption(call, '--quarantine') &&
    hasOption(printed, '--donor'),

  'the command selects files of the targets': ({ kind }, { call, printed }) => {
    const selected = inputsOf(printed, 'target');
    const isInCall = ({ value }: Input) => call.inputs.some((one) => isWithin(value, one.value));
    return (
      kind === 'target' &&
      FILE_COMMANDS.includes(printed.name) &&
      selected.length > 0 &&
      selected.every(isInCall)
    );
  },

  'the command exports the records of a file or a backup': ({ kind }, { call, printed }) =>
    kind === 'target' &&
    ['dump', 'salvage'].includes(printed.name) &&
    printed.name !== call.name &&
    printed.operands.length > 0,

  'the command adds the inventory of one node': ({ kind }, { printed }) =>
    kind === 'target' && printed.name === 'inventory',

  // Such a command runs on one host, with the files that were copied there, or reaches the hosts instead.
  'the volumes replace their inventories': ({ kind }, { call, printed }) =>
    (kind === 'target' || kind === 'metadata') &&
    call.inputs.some(({ flag }) => flag === '--inventory') &&
    printed.inputs.some(({ flag }) => flag === '--node') &&
    !printed.inputs.some(({ flag }) => flag === '--inventory') &&
    (kind === 'target' || inputsOf(printed, kind).length > 0),
};
