/** The options that select a batch, and so conflict with a saved one. The keys are their names in the library. */
export const PLANNING_FLAGS = {
  inventories: '--inventory',
  segments: '--segment',
  after: '--after',
  wrap: '--no-wrap',
  replicationFactor: '--replication-factor',
  partial: '--partial',
  failed: '--failed',
  all: '--all',
} as const;
