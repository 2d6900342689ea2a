import { copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { StateStore } from '../../../src/operations/scrub/state-store.js';
import { framesOf } from '../../helpers/clusters/log-files.js';
import { NODE, place, scrubbed, TestClock } from '../../helpers/operations/scrubbing.js';

/*
 * State files written by released builds for the files that `place` creates. All files were first
 * verified, then a changed byte in the second file was detected. Version 1 used two successive key
 * formats. The first two states include the journal of a killed run. Both builds ran on the third,
 * so it records the finding twice.
 */
const states = fileURLToPath(new URL('states/', import.meta.url));
const DAMAGED_AT = 20;

/** Backdates the copy directories to before those builds ran. */
const backdatedDisk: Disk = new Proxy(nodeDisk, {
  get: (target, key: keyof Disk) =>
    key === 'stat'
      ? (path: string) => ({ ...target.stat(path), birthNs: 1_000_000_000n })
      : (Reflect.get(target, key)?.bind(target) as unknown),
});

function installState(name: string, path: string): void {
  copyFileSync(join(states, name), path);
  const journal = `${join(states, name)}.journal`;
  if (existsSync(journal)) copyFileSync(journal, `${path}.journal`);
}

test.each(['keys-of-files.state', 'keys-of-copies.state', 'both-keys.state'])(
  '%s: loads all recorded state',
  async (name) => {
    const { root, state, files } = place(2);
    const path = files[1] ?? '';
    const good = readFileSync(path);
    const bad = Buffer.from(good);
    bad[DAMAGED_AT] = 0xff;
    writeFileSync(path, bad);
    // Valid frames that differ from the recorded contents.
    writeFileSync(files[2] ?? '', framesOf(0, 5, 'other'));
    installState(name, state);
    const answer = await scrubbed(root, state, { disk: backdatedDisk });
    expect(answer.state.keptAside).toBeNull();
    expect(answer.findings).toMatchObject([
      { path, kind: 'rot', position: 0, offset: 5n },
      { path: files[2], kind: 'changed' },
    ]);
    const [finding] = answer.findings;
    expect(Date.parse(finding?.firstSeen ?? '')).toBeLessThan(Date.parse(answer.startedAt));
    expect(finding?.lastSeenGood).not.toBeNull();
    expect(readFileSync(state, 'latin1').split('\n')[0]).toBe('malachi-scrub-state 2');

    writeFileSync(path, good);
    const next = await scrubbed(root, state, { disk: backdatedDisk });
    expect(next.summary).toMatchObject({ open: 1, changed: 1 });
    const store = StateStore.open(nodeDisk, state, new TestClock());
    expect(store.state.table.count).toBe(files.length);
    expect(store.state.counters.get(NODE)?.checkedFiles).toBeGreaterThan(2 * files.length);
    store.close();
  },
);

test('checks new files first, then the least recently checked', async () => {
  const { root, state, files } = place(3);
  installState('keys-of-copies.state', state);
  const { findings, filesChecked } = await scrubbed(root, state, {
    disk: backdatedDisk,
    maxTimeMs: 1e-6,
  });
  // The file with an open finding takes priority over both.
  expect([findings, filesChecked]).toEqual([[], 1]);
  const second = await scrubbed(root, state, { disk: backdatedDisk, maxTimeMs: 1e-6 });
  expect(second.neverChecked).toBe(1);
  expect(files).toHaveLength(6);
});
