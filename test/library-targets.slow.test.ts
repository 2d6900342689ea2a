import { join } from 'node:path';
import { expect, test } from 'vitest';
import { compare, compareStream, diagnose, InvalidInputError, repair } from '../src/index.js';
import { fixtures } from './helpers/clusters/golden.js';
import { tempCopy } from './helpers/disk/temp.js';
import { realVolumes } from './helpers/raft/real-volumes.js';

test('compare and repair treat local targets like the named nodes', async () => {
  const home = tempCopy(join(fixtures, 'incident'));
  const metadata = join(home, 'metadata.json');
  const nodes = Object.fromEntries(
    ['n1', 'n2', 'n3'].map((name) => [`malachi@${name}`, join(home, name)]),
  );
  const comparison = await compare({ targets: home, metadata });
  expect(comparison.segments).toHaveLength(8);
  expect(comparison).toEqual(await compare({ nodes, metadata }));
  const { segments } = await repair({ targets: Object.values(nodes), metadata });
  expect(segments).toEqual((await repair({ nodes, metadata })).segments);
});

test('compare and repair use the Raft state of the targets', async () => {
  const { cwd, root: targets } = realVolumes('short');
  const notes: string[] = [];
  const before = await compare({ targets, onNote: (text) => notes.push(text) });
  expect(before.summary.passed).toBe(false);
  expect(notes).toEqual([expect.stringContaining('Using the metadata in the Raft state')]);
  const result = await repair({ targets, apply: true, yes: true, quarantine: join(cwd, 'q') });
  expect(result.summary.mended).toBeGreaterThan(0);
  expect((await compare({ targets })).summary.passed).toBe(true);
  expect((await diagnose({ targets })).summary.isHealthy).toBe(true);
});

test('compare, compareStream and repair reject a remote target', async () => {
  const options = { targets: [join(fixtures, 'incident'), 'n1:/data'] };
  const calls = [compare, repair, () => compareStream(options).next()];
  for (const call of calls) {
    await expect(call(options)).rejects.toThrow(InvalidInputError);
    await expect(call(options)).rejects.toThrow('found the remote target n1:/data');
  }
});
