import type { Explanation } from '../finding.js';

/** What plans call a copy past its seal: they go by sizes alone. */
export const surplus: Explanation = {
  term: 'surplus',
  aliases: ['overrun', 'sealed overrun', 'unsettled'],
  summary: 'a copy that is larger than its sealed segment',
  what:
    'Its log files take more bytes than the control plane recorded: records past the end that were never ' +
    'committed, a torn or a blank tail.',
  node: 'It is reported as unsettled, and a repair may copy from it what the cluster never agreed on.',
  next: '"malachi plan-overrun" lists such copies, "malachi settle" cuts and fences them.',
};
