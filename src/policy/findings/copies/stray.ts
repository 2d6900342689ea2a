import type { CopyFinding } from '../copy-facts.js';

/** A copy is that by where it lies, whatever it holds. */
export const strayCopy: Omit<CopyFinding, 'holdsOfCopy'> = {
  term: 'stray',
  summary: 'a copy on a node outside the replica set',
  what:
    'It does not count for the verdict. Its records do where the copies of the replica set lack them: repair takes ' +
    'them, and diagnose has the copy kept.',
  node: 'It deletes the directory once the control plane does not list it there.',
  tone: 'work',
  meaning: 'Its node is not of the replica set, and deletes it once it runs.',
  story: (records) => `${records}, and its node, which is not of the replica set, deletes it`,
};
