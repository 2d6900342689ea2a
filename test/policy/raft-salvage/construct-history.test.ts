import { test } from 'vitest';
import { expectConstructed } from '../../helpers/raft/history-fit.js';

const scenarios = (['none', 'head', 'tail', 'holes'] as const).flatMap((log) =>
  (['all', 'oldest', 'random'] as const).map((expired) => [log, expired] as const),
);

test.each(scenarios)('constructs a short history (log: %s, expired: %s)', (log, expired) => {
  expectConstructed({ changes: 12, log, expired, keysPerRange: 30 }, 1);
});
