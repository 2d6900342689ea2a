/* A new command or export needs a row in the gate table, or a reason here. */
import { mkdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { fileStem } from '../../src/format/layout/names.js';
import * as library from '../../src/index.js';
import { malachi } from '../helpers/cli/cli.js';
import { frameAt, recordAt } from '../helpers/clusters/log-files.js';
import { damagedSite, lock } from '../helpers/gate/hazards.js';
import { COMMAND_ROUTES, LIBRARY_ROUTES } from '../helpers/gate/routes.js';

const COMMANDS_WITHOUT_ROW = {
  'deletes backups, and never changes a log directory': 'quarantine',
};

const EXPORTS_WITHOUT_ROW = {
  'write as a node does': 'Log SegmentStore',
  'is the file system itself': 'nodeDisk',
  'only read':
    'compare compareStream diagnose inspect inspectStream planOverrun readPlan readRaftMetadata',
  'open no file': `actionFor classifyTail createKernel IntegrityProbe InvalidInputError MalachiError
    memorySource OrphanedFence readAnswer readSnapshot readTailShape RefusedError runToEnd
    SealedOverrun segmentFiles StorageError walkSteps`,
};

function namesIn(routes: object, withoutRow: Readonly<Record<string, string>>): string[] {
  const withRow = Object.keys(routes).map((name) => name.replace(/[ ,].*/, ''));
  return [...new Set(withRow), ...Object.values(withoutRow).join(' ').split(/\s+/)].sort();
}

test('every command with --apply or --plan-out has a row in the gate table', () => {
  const [, list = ''] = malachi(['--help']).stdout.split('Commands:');
  const commands = [...list.matchAll(/^ {2}([a-z][a-z-]+) {2}/gm)].map(([, name]) => String(name));
  const writing = commands.filter((name) =>
    /^ {2}--(apply|plan-out) /m.test(malachi([name, '--help']).stdout),
  );
  expect(writing.sort()).toEqual(namesIn(COMMAND_ROUTES, COMMANDS_WITHOUT_ROW));
});

test('every export has a row in the gate table, or a reason why it needs none', () => {
  expect(Object.keys(library).sort()).toEqual(namesIn(LIBRARY_ROUTES, EXPORTS_WITHOUT_ROW));
});

test('SegmentStore and Log ignore the lock, as a node does', () => {
  const site = damagedSite('default', 'overrun');
  lock(site);
  mkdirSync(site.at('v/n1/log/bills-r0-s0'));
  const store = library.SegmentStore.open(
    library.segmentFiles(site.at('v/n1/log/bills-r0-s0'), 0n),
  );
  const { log } = library.Log.open(site.at('v/n1/log/bills-r0-s1'));
  for (const writer of [store, log]) {
    writer.append(recordAt(0));
    writer.sync();
    writer.close();
  }
  for (const segment of ['bills-r0-s0', 'bills-r0-s1'])
    expect(site.read(`v/n1/log/${segment}/${fileStem(0n)}.log`)).toEqual(Buffer.from(frameAt(0)));
});
