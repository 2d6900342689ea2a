import { basename } from 'node:path';
import { expect, test } from 'vitest';
import { shortName } from '../../../src/policy/volumes/host-names.js';
import { nameVolumes, type TargetVolume } from '../../../src/policy/volumes/name-volumes.js';

/** `[HOST:]PATH`, then `=OWNER`, `blank`, `denied`, `nested` or `bare` (a log directory without a volume). */
function volume(text: string): TargetVolume {
  const [target = '', ...traits] = text.split(' ');
  const at = target.lastIndexOf(':');
  const path = target.slice(at + 1);
  return {
    target,
    host: at < 0 ? null : target.slice(0, at),
    path,
    root: traits.includes('bare') ? path : `${path}/log`,
    owner: traits.find((trait) => trait.startsWith('='))?.slice(1) ?? null,
    isNested: traits.includes('nested'),
    isBlank: traits.includes('blank'),
    isDenied: traits.includes('denied'),
    directoryNames: [basename(path)],
    hostname: 'rescue',
    obstacle: traits.includes('foreign') ? 'other data' : null,
  };
}

const THREE = ['m@n1', 'm@n2', 'm@n3'];
const name = (texts: string[], known: string[], facts = {}) =>
  nameVolumes(texts.map(volume), { known, taken: [], isComplete: true, ...facts }).map(
    ({ node }) => node,
  );

test.each<[string, string[], string[], string[]]>([
  ['its Raft directory', ['n1 =m@n2'], THREE, ['m@n2']],
  ['its directory', ['v/n3', 'v/n1 blank'], THREE, ['m@n3', 'm@n1']],
  ['its host before its directory', ['n2:v/n1'], THREE, ['m@n2']],
  ['its directory on a shared host', ['n2:v/n1', 'n2:v/n3'], THREE, ['m@n1', 'm@n3']],
  ["the machine's own name", ['/data'], ['m@n1', 'm@rescue.example.org'], ['m@rescue.example.org']],
  ['a Kubernetes claim', ['data-p-1 nested'], ['m@p-0.svc', 'm@p-1.svc'], ['m@p-1.svc']],
  ['the part before the "@"', ['a nested', 'b nested'], ['b@::1', 'a@::1'], ['a@::1', 'b@::1']],
  ['an IP address', ['10.0.0.2:/v'], ['m@10.0.0.1', 'm@10.0.0.2', 'm@10.0.0.3'], ['m@10.0.0.2']],
  [
    'the only node that is left',
    ['a =m@n1', 'b =m@n3', 'c blank'],
    THREE,
    ['m@n1', 'm@n3', 'm@n2'],
  ],
  [
    'a free node, not a claimed namesake',
    ['a =m@n1', 'n1 blank'],
    ['m@n1', 'm@n2'],
    ['m@n1', 'm@n2'],
  ],
  ['itself, if it may be a backup', ['n1 nested', 'old nested'], ['m@n1', 'm@n2'], ['m@n1', 'old']],
  ['nothing, if it is unrelated', ['n1 nested', 'tmp nested blank foreign'], THREE, ['m@n1']],
  ['its directory, if no node is known', ['v/n1', 'v/n2'], [], ['malachi@n1', 'malachi@n2']],
  [
    'its directory, if it is empty beside a volume',
    ['v/n1', 'v/n2 blank'],
    [],
    ['malachi@n1', 'malachi@n2'],
  ],
  ['its host, if no node is known', ['h1:/v', 'h2:/v'], [], ['malachi@h1', 'malachi@h2']],
  ['this machine, in the usual place', ['/var/lib/malachi'], [], ['malachi@rescue']],
  ['this machine, for a lone log directory', ['n1 bare'], [], ['malachi@rescue']],
])('a volume is named after %s', (_, texts, known, expected) => {
  expect(name(texts, known)).toEqual(expected);
});

test.each<[string, string[], string[], object]>([
  ['cannot determine the node', ['a =m@n1', 'b', 'c'], THREE, {}],
  ['cannot determine the node', ['a =m@n1', 'b =m@n2', 'c'], THREE, { isComplete: false }],
  ['cannot determine the node', ['a =m@n1', 'b =m@n2', 'c'], THREE, { taken: ['m@n3'] }],
  ['cannot determine the node', ['a/n1', 'b/n1'], THREE, {}],
  ['found none', ['a blank'], [], {}],
  ['such as with --sudo', ['h:/v blank denied'], [], {}],
  ['permission denied', ['v/n1', 'v/n2 blank denied'], [], { invents: true }],
  ['found none', ['a bare', 'b blank'], [], {}],
  ['other data', ['n1 nested blank foreign'], THREE, {}],
  ['expected one volume of m@n1', ['a =m@n1', 'h:b =m@n1'], THREE, {}],
])('refuses with "%s": %j', (reason, texts, known, facts) => {
  expect(() => name(texts, known, facts)).toThrow(reason);
});

test.each([
  ['malachi@n1.example.org', 'n1'],
  ['ops@corp.example@n1', 'n1'],
  ['malachi@10.0.0.2', '10.0.0.2'],
  ['ssh://ops@n1.example.org:2222', 'n1'],
  ['ssh://[fd00::2]:2222', 'fd00::2'],
  ['::ffff:10.0.0.2', '::ffff:10.0.0.2'],
])('the short name of %s is %s', (text, expected) => {
  expect(shortName(text)).toBe(expected);
});

test.each([
  ['n1', 'm@new', 'm@new1'],
  ['backup', 'm@new', 'backup'],
  ['n4', 'm@n', 'n4'],
])('names the subdirectory %s beside the volumes of %s2 and 3 as %s', (directory, prefix, node) => {
  const volumes = [`v/${directory} nested`, ...[2, 3].map((n) => `v/n${n} nested =${prefix}${n}`)];
  const known = [1, 2, 3].map((n) => `${prefix}${n}`);
  expect(name(volumes, known)[0]).toBe(node);
});

test.each([
  ['n4 nested', true, 'm@n4.example.org'],
  ['n4', true, 'm@n4.example.org'],
  ['n4 nested', false, 'n4'],
  ['n1.bak nested', true, 'n1.bak'],
  ['n4 nested blank', true, undefined],
])('names %s, which the metadata omits, with invented names %s as %s', (text, invents, node) => {
  const known = THREE.map((short) => `${short}.example.org`);
  const peers = ['n1', 'n2', 'n3'].map((peer) =>
    text.includes('nested') ? `${peer} nested` : peer,
  );
  expect(name([...peers, text], known, { invents })[3]).toBe(node);
});
