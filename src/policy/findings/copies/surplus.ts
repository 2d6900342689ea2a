import type { Explanation } from '../finding.js';

/** An overrun as detected by `plan-overrun`, which only compares sizes. */
export const surplus: Explanation = {
  term: 'surplus',
  label: 'overrun',
  aliases: ['overrun', 'sealed overrun', 'unsettled', 'past its seal'],
  summary: 'a copy that is larger than its sealed segment',
  what: 'The log files exceed the sealed size because of uncommitted records, a torn tail or a blank tail.',
  node: 'The server reports the copy as unsettled, and its own repair may replicate the uncommitted records.',
  next: 'List overruns with "malachi plan-overrun". Truncate and fence them with "malachi settle".',
};
