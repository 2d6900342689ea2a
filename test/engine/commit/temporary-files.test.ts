import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { PREPARED_SUFFIX } from '../../../src/engine/commit/apply-file-changes.js';
import { clearTemporaryFiles } from '../../../src/engine/commit/temporary-files.js';
import { LEFT_OVER, type Problem } from '../../../src/engine/runtime/problem.js';
import { INTENT_MARKERS } from '../../../src/format/layout/names.js';
import { logName } from '../../helpers/clusters/log-files.js';
import { withoutProcesses } from '../../helpers/disk/quiet-disk.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { lockedVolume } from '../../helpers/operations/locking.js';

const SEGMENT = 'orders-r0-s0';
const LOG = logName(0);
const PREPARED = LOG + PREPARED_SUFFIX;

/** Clears a copy that has these files. Returns the remaining files and the codes of the problems. */
function clear(files: readonly string[], { apply }: { apply: boolean }) {
  const logRoot = tempDirectory();
  const place = { logRoot, segment: SEGMENT, directory: join(logRoot, SEGMENT) };
  mkdirSync(place.directory);
  for (const name of files) writeFileSync(join(place.directory, name), '');
  const problems: Problem[] = [];
  const volume = apply ? lockedVolume(place) : null;
  clearTemporaryFiles(withoutProcesses(nodeDisk), volume, place, problems);
  return { files: readdirSync(place.directory).sort(), codes: problems.map(({ code }) => code) };
}

test('removes a prepared file from a copy without an intent marker', () => {
  expect(clear([LOG, PREPARED], { apply: true })).toEqual({ files: [LOG], codes: [] });
});

test('only reports that file in a dry run', () => {
  const files = [LOG, PREPARED];
  expect(clear(files, { apply: false })).toEqual({ files, codes: [LEFT_OVER] });
});

test.each([...INTENT_MARKERS.keys()])('leaves the prepared file of a copy with %s', (marker) => {
  const files = [LOG, PREPARED, marker];
  for (const apply of [true, false]) expect(clear(files, { apply })).toEqual({ files, codes: [] });
});
