import type { CommandSpec } from './command.js';

type CommandLoaders = Readonly<Record<string, () => Promise<CommandSpec>>>;

/** The group that also lists the built-in `help` command. */
export const HELP_GROUP = 'Get help';

/** Commands by task, in the order of `--help`. Each is loaded on demand to keep startup fast. */
export const commandGroups: Readonly<Record<string, CommandLoaders>> = {
  'Check files and settle overruns': {
    inspect: async () => (await import('./commands/inspect.js')).inspectCommand,
    'plan-overrun': async () => (await import('./commands/plan-overrun.js')).planOverrunCommand,
    settle: async () => (await import('./commands/settle.js')).settleCommand,
  },
  'Recover from an outage': {
    diagnose: async () => (await import('./commands/diagnose.js')).diagnoseCommand,
    apply: async () => (await import('./commands/apply.js')).applyCommand,
    restore: async () => (await import('./commands/restore.js')).restoreCommand,
    report: async () => (await import('./commands/report.js')).reportCommand,
  },
  'Export records': {
    dump: async () => (await import('./commands/dump.js')).dumpCommand,
    salvage: async () => (await import('./commands/salvage.js')).salvageCommand,
  },
  Maintain: {
    scrub: async () => (await import('./commands/scrub.js')).scrubCommand,
    metadata: async () => (await import('./commands/metadata.js')).metadataCommand,
    quarantine: async () => (await import('./quarantine/quarantine.js')).quarantineCommand,
  },
  'Test with fixtures': {
    fixture: async () => (await import('./commands/fixture.js')).fixtureCommand,
    check: async () => (await import('./commands/check.js')).checkCommand,
  },
  [HELP_GROUP]: {
    explain: async () => (await import('./commands/explain.js')).explainCommand,
    completion: async () => (await import('./commands/completion.js')).completionCommand,
  },
  'Advanced (in an outage, prefer diagnose and apply)': {
    compare: async () => (await import('./commands/compare.js')).compareCommand,
    repair: async () => (await import('./commands/repair.js')).repairCommand,
    recover: async () => (await import('./commands/recover.js')).recoverCommand,
    reindex: async () => (await import('./commands/reindex.js')).reindexCommand,
    inventory: async () => (await import('./commands/inventory.js')).inventoryCommand,
  },
};

/** Commands that only malachi itself runs. The help and the completions do not list them. */
export const hiddenCommands: CommandLoaders = {
  agent: async () => (await import('./remote/agent.js')).agentCommand,
};

export const commandTable: CommandLoaders = Object.fromEntries(
  [...Object.values(commandGroups), hiddenCommands].flatMap((group) => Object.entries(group)),
);
