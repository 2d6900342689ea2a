import type { CommandSpec } from './command.js';

/** Every command, in the order in which an operator meets them. They are loaded one by one, so that a short run loads little. */
export const commandTable: Readonly<Record<string, () => Promise<CommandSpec>>> = {
  diagnose: async () => (await import('./commands/diagnose.js')).diagnoseCommand,
  report: async () => (await import('./commands/report.js')).reportCommand,
  inspect: async () => (await import('./commands/inspect.js')).inspectCommand,
  compare: async () => (await import('./commands/compare.js')).compareCommand,
  dump: async () => (await import('./commands/dump.js')).dumpCommand,
  'plan-overrun': async () => (await import('./commands/plan-overrun.js')).planOverrunCommand,
  settle: async () => (await import('./commands/settle.js')).settleCommand,
  repair: async () => (await import('./commands/repair.js')).repairCommand,
  restore: async () => (await import('./commands/restore.js')).restoreCommand,
  scrub: async () => (await import('./commands/scrub.js')).scrubCommand,
  metadata: async () => (await import('./commands/metadata.js')).metadataCommand,
  inventory: async () => (await import('./commands/inventory.js')).inventoryCommand,
  recover: async () => (await import('./commands/recover.js')).recoverCommand,
  salvage: async () => (await import('./commands/salvage.js')).salvageCommand,
  reindex: async () => (await import('./commands/reindex.js')).reindexCommand,
  check: async () => (await import('./commands/check.js')).checkCommand,
  fixture: async () => (await import('./commands/fixture.js')).fixtureCommand,
  explain: async () => (await import('./commands/explain.js')).explainCommand,
  completion: async () => (await import('./commands/completion.js')).completionCommand,
};
