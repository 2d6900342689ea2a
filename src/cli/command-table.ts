import type { CommandSpec } from './command.js';

type CommandLoaders = Readonly<Record<string, () => Promise<CommandSpec>>>;

/** The last group, which also lists the built-in `help` command. */
export const HELP_GROUP = 'Get help';

/** Commands by task, in the order of `--help`. Each is loaded on demand to keep startup fast. */
export const commandGroups: Readonly<Record<string, CommandLoaders>> = {
  'Find problems': {
    diagnose: async () => (await import('./commands/diagnose.js')).diagnoseCommand,
    report: async () => (await import('./commands/report.js')).reportCommand,
    inspect: async () => (await import('./commands/inspect.js')).inspectCommand,
    compare: async () => (await import('./commands/compare.js')).compareCommand,
    'plan-overrun': async () => (await import('./commands/plan-overrun.js')).planOverrunCommand,
    scrub: async () => (await import('./commands/scrub.js')).scrubCommand,
  },
  'Fix problems (dry run without --apply)': {
    apply: async () => (await import('./commands/apply.js')).applyCommand,
    repair: async () => (await import('./commands/repair.js')).repairCommand,
    settle: async () => (await import('./commands/settle.js')).settleCommand,
    recover: async () => (await import('./commands/recover.js')).recoverCommand,
    reindex: async () => (await import('./commands/reindex.js')).reindexCommand,
    restore: async () => (await import('./commands/restore.js')).restoreCommand,
    quarantine: async () => (await import('./quarantine/quarantine.js')).quarantineCommand,
  },
  'Collect cluster state': {
    metadata: async () => (await import('./commands/metadata.js')).metadataCommand,
    inventory: async () => (await import('./commands/inventory.js')).inventoryCommand,
    agent: async () => (await import('./remote/agent.js')).agentCommand,
  },
  'Export records': {
    dump: async () => (await import('./commands/dump.js')).dumpCommand,
    salvage: async () => (await import('./commands/salvage.js')).salvageCommand,
  },
  'Test with fixtures': {
    fixture: async () => (await import('./commands/fixture.js')).fixtureCommand,
    check: async () => (await import('./commands/check.js')).checkCommand,
  },
  [HELP_GROUP]: {
    explain: async () => (await import('./commands/explain.js')).explainCommand,
    completion: async () => (await import('./commands/completion.js')).completionCommand,
  },
};

export const commandTable: CommandLoaders = Object.fromEntries(
  Object.values(commandGroups).flatMap((group) => Object.entries(group)),
);
