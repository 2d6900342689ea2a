/* A file that an operator saves at any level of the volumes removes no finding of any command. */
import { dirname } from 'node:path';
import { expect, test } from 'vitest';
import { logName } from '../helpers/clusters/log-files.js';
import { damagedSite, LOG, SEALED } from '../helpers/gate/hazards.js';
import { corrupt, frames } from '../helpers/gate/metadata.js';
import { logPath, METADATA, type Site } from '../helpers/gate/site.js';
import { withVariants } from '../helpers/selection.js';

const FORMAT = 'v/n1/log/malachi.format';
const LEVELS = ['v', 'v/n1', 'v/n1/ra', 'v/n1/log', 'v/saved'];
/** These can make a directory look like a copy or a log directory, so they are saved at every level. */
const MARKS = [logName(0), 'SEALED', 'malachi.format', 'orders-r0-s7'];
const NAMES = [
  logName(0, '.log.bak'),
  logName(0, '.idx'),
  'names.dets',
  'run.log',
  logName(0, '.idx.bak'),
];

/** The copy on n1 is corrupt, overrun and sealed, and has a bad index. */
function faultySite(): Site {
  const site = damagedSite('default', 'corrupt overrun');
  site.write(logPath('n1', SEALED, '.sealed'), '');
  site.write(logPath('n1', SEALED, '.idx'), 'bad');
  return site;
}

/** Each command line, with the text that shows its finding about that copy. */
function commandsOf(site: Site): [line: string, finding: RegExp][] {
  const onFiles = ['v', 'v/n1', 'v/n1/log'].flatMap((target): [string, RegExp][] => [
    [`inspect ${target} --json`, /"classification": ?"rot"/],
    [`recover ${target} --json`, /"outcome": ?"preserved"/],
    [`reindex ${target} --json`, /"damaged": ?1/],
    [`dump ${target}`, /n1\/log\/orders-r0-s0/],
  ]);
  const onNodes = ['v', site.remoteTargets].flatMap((targets): [string, RegExp][] => [
    [`inspect ${targets} --json`, /"classification": ?"rot"/],
    [`plan-overrun ${targets} --json`, /"unsettled": ?1/],
    [`settle ${targets} --json`, /"outcome": ?"damaged"/],
    [`diagnose ${targets} --json`, /"status": ?"rot"/],
  ]);
  return [
    ...onFiles,
    ...onNodes,
    ['compare v --json', /"status": ?"rot"/],
    ['repair v --json', /"outcome": ?"mended"/],
    ['report v --json', /"rot"/],
    ['inventory --records --node malachi@n1=v/n1/log', /"status": ?"rot"/],
    [`scrub --node malachi@n1=v/n1/log ${METADATA} --state scrub.state --json`, /"kind": ?"rot"/],
  ];
}

const paths = [
  ...LEVELS.flatMap((level) => MARKS.map((name) => `${level}/${name}`)),
  ...withVariants(NAMES, LEVELS).map(([name, level]) => `${level}/${name}`),
  ...['v', 'v/n1'].map((level) => `${level}/orders-r0-s0/${logName(0)}`),
  ...[logName(0, '.log.bak'), logName(0, '.idx.bak'), 'malachi.format'].map(
    (name) => `${dirname(LOG)}/${name}`,
  ),
];

test.each(paths)('%s hides no finding', (path) => {
  const site = faultySite();
  site.write(path, path.endsWith('.format') ? site.read(FORMAT) : frames(0, 1));
  for (const [line, finding] of commandsOf(site)) {
    const { stdout, stderr } = site.run(line);
    expect.soft(stdout + stderr, line).toMatch(finding);
  }
});

test('inspect lists a loose file as ignored', () => {
  const site = faultySite();
  const path = `v/n1/${logName(0)}`;
  site.write(path, frames(0, 1));
  expect(JSON.parse(site.run('inspect v --json').stdout)).toMatchObject({ ignored_files: [path] });
});

test('a loose file does not hide the copies in a backup', () => {
  const site = faultySite();
  for (const host of site.hosts) site.write(logPath(host, SEALED), corrupt(frames(0, 5)));
  site.write(`backup/log/orders-r0-s0/${logName(0)}`, frames(0, 5));
  site.write(`backup/${logName(0)}`, frames(0, 1));
  site.run('repair v --donor backup --apply');
  expect(site.read(LOG)).toEqual(frames(0, 5));
});
