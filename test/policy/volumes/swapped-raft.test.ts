import { basename } from 'node:path';
import { expect, test } from 'vitest';
import {
  nameVolumes,
  type NamingFacts,
  type TargetVolume,
} from '../../../src/policy/volumes/name-volumes.js';
import {
  labelVolumes,
  misnamedVolumes,
  refuseSwappedRaft,
} from '../../../src/policy/volumes/swapped-raft.js';

/** `[HOST:]PATH=OWNER`, and optionally `#HOSTNAME`. Paths below `v/` are in a directory of volumes. */
function volume(text: string): TargetVolume {
  const [description = '', hostname = 'rescue'] = text.split('#');
  const [target = '', owner] = description.split('=');
  const at = target.indexOf(':');
  const path = target.slice(at + 1);
  return {
    target,
    host: at < 0 ? null : target.slice(0, at),
    path,
    root: `${path}/log`,
    owner: owner ? `m@${owner}` : null,
    isNested: path.startsWith('v/'),
    isBlank: false,
    directoryNames: [basename(path)],
    hostname,
    obstacle: null,
  };
}

function misnamed(texts: string, renames: NamingFacts['renames'] = []) {
  const facts = { known: ['m@n1', 'm@n2', 'm@n3'], taken: [], isComplete: true, renames };
  return misnamedVolumes(labelVolumes(nameVolumes(texts.split(' ').map(volume), facts), facts));
}

test.each([
  ['a swap', 'v/n1=n2 v/n2=n1 v/n3=n3', 'n1 n2'],
  ['a rotation of three', 'v/n1=n2 v/n2=n3 v/n3=n1', 'n1 n2 n3'],
  ['a swap of separate targets', '/n1=n2 /n2=n1', 'n1 n2'],
  ['a swap between hosts', 'n1:/data=n2 n2:/data=n1', 'n1 n2'],
  ['a swap between hosts that are given by address', '1.1:/a=n2#n1 1.2:/a=n1#n2', 'n1 n2'],
  ['a swap with this machine', '/data=n2#n1 n2:/data=n1', 'n2'],
  ['a swap with a neutral name', 'v/n1=n2 v/restored=n1 v/n3=n3', 'n1'],
  ['a swap beside an unrelated number', 'v/n1=n2 v/n2=n1 v/n4=n3', 'n1 n2'],
  ['a Raft directory that has replaced another', 'v/n1=n2 v/n2 v/n3=n3', 'n1 n2'],
  ['the same between hosts', 'n1:/data=n2 n2:/data n3:/data=n3', 'n1 n2'],
])('the names reveal %s', (_, texts, expected) => {
  const namesakes = misnamed(texts).map(({ likelyNode }) => likelyNode.slice(2));

  expect(namesakes.join(' ')).toBe(expected);
});

test.each([
  ['match', 'v/n1=n1 v/n2=n2 v/n3=n3'],
  ['name no node', 'v/a=n2 v/b=n1 v/c=n3'],
  ['include a replaced disk', 'v/n1=n1 v/n2 v/n3=n3'],
  ['count from 0', 'v/n0=n1 v/n1=n2 v/n2=n3'],
  ['count from 0, without the first volume', 'v/n1=n2 v/n2=n3'],
  ['count from 0, with a replaced disk', 'v/n0=n1 v/n1=n2 v/n2'],
  ['count from 2, without the last volume', 'v/n2=n1 v/n3=n2'],
  ['count from 2, with the last disk replaced', 'v/n2=n1 v/n3=n2 v/n4'],
  ['count from 2', 'n2:/data=n1 n3:/data=n2 n4:/data=n3'],
  ['affect only one volume', 'n1:/mnt/rescue=n2 n3:/data=n3'],
  ['match the directories, but not the hosts', 'n1:/mnt/n2=n2 n2:/mnt/n1=n1'],
  ["include a host that also has its own node's volume", 'n1:/data=n1 1.1:/rescue=n2#n1'],
  ['differ only from the name of this machine', '/rescue=n2#n1 1.1:/data=n1'],
])('names that %s are accepted', (_, texts) => {
  expect(misnamed(texts)).toEqual([]);
});

test('a volume may have either name of a node that is being renamed', () => {
  const renames = [
    { from: 'm@n1', to: 'm@n2' },
    { from: 'm@n2', to: 'm@n1' },
  ];

  expect(misnamed('v/n1=n2 v/n2=n1', renames)).toEqual([]);
  expect(misnamed('v/n1=n1 v/n2=n2', renames)).toEqual([]);
  expect(misnamed('v/n1=n3 v/n2=n2 v/n3=n1', renames)).toHaveLength(2);
});

test('the refusal gives the destination of each Raft directory, and then the override', () => {
  const { message } = refuseSwappedRaft(misnamed('v/n1=n2 v/n2=n3 v/n3=n1'), 'names');

  expect(message).toContain('v/n1 is named after m@n1, but has the Raft directory of m@n2.');
  expect(message).toMatch(/m@n2 into the ra\/ of v\/n2, .* m@n3 .* v\/n3 and .* m@n1 .* v\/n1\./);
  expect(message).toMatch(/add --node m@n2=v\/n1 --node m@n3=v\/n2 --node m@n1=v\/n3$/);
});

test('the override for remote volumes is a cluster file', () => {
  const { message } = refuseSwappedRaft(misnamed('n1:/data=n2 n2:/data=n1'), 'names');

  expect(message).toContain('m@n2 into the ra/ of n2:/data');
  expect(message).toContain('with a cluster file');
});
