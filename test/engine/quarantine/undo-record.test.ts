import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { lacksUndoRecord, placeOfUndo } from '../../../src/engine/quarantine/undo-record.js';
import { entriesOf, filesIn } from '../../helpers/gate/backups.js';
import { damagedSite } from '../../helpers/gate/hazards.js';

/** An entry of `v/n1/log` that was undone, with the contents of its undo record. */
function undoneEntry() {
  const site = damagedSite('default', 'overrun');
  site.run('settle v --apply');
  const [entry = ''] = entriesOf(site);
  site.run(`restore ${entry} --apply`);
  const [record = ''] = filesIn(site, entry).filter((path) => path.includes('/restored.'));
  return { site, entry, record, document: JSON.parse(site.read(record).toString()) as object };
}

test('places an undo by the log directory in its record', () => {
  const { site, entry, record, document } = undoneEntry();
  const placeFor = (restored: string | undefined, present: string) => {
    site.write(record, JSON.stringify({ ...document, log_root: restored && site.at(restored) }));
    return placeOfUndo(nodeDisk, site.at(entry), site.at(present));
  };

  expect({
    original: placeFor('v/n1/log', 'v/n1/log'),
    movedSince: placeFor('v/n1/log', 'new'),
    movedBefore: placeFor('new', 'new'),
    earlierRelease: placeFor(undefined, 'new'),
    rehearsal: placeFor('clone', 'v/n1/log'),
  }).toEqual({
    original: 'here',
    movedSince: 'here',
    movedBefore: 'here',
    earlierRelease: 'here',
    rehearsal: 'elsewhere',
  });
});

test('misses a record only in a readable entry with removed records', () => {
  const { site, entry, record } = undoneEntry();
  const lacksRecord = () => lacksUndoRecord(nodeDisk, site.at(entry), site.at('v/n1/log'));

  site.remove(record);
  expect(lacksRecord()).toBe(false);
  site.write(join(entry, '00000000000000000000.log.00-10'), 'the frames');
  expect(lacksRecord()).toBe(true);
  site.write(join(entry, 'manifest.json'), 'corrupt');
  expect(lacksRecord()).toBe(false);
});
