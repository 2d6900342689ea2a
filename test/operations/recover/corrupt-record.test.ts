import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { parseLossless, runInProcess } from '../../helpers/cli/in-process.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

/** Ten records of 76 bytes each. */
const INTACT = readFileSync(
  join(fixtures, 'incident', 'n1', 'orders-r0-s7', '00000000000000000180.log'),
);

interface Inspected {
  files: { classification: string; action: string; may_be_record: boolean }[];
}

interface Recovered {
  files: { outcome: string; may_be_record: boolean }[];
}

async function look(bytes: Buffer) {
  const directory = join(tempDirectory(), 'orders-r0-s7');
  mkdirSync(directory);
  const path = join(directory, '00000000000000000180.log');
  writeFileSync(path, bytes);
  const { files } = parseLossless<Inspected>(
    (await runInProcess(['inspect', '--json', path])).stdout,
  );
  const recover = async (...options: string[]) => {
    const apply = ['recover', '--json', directory, '--apply', '--no-quarantine', '--yes'];
    const { exitCode, stdout } = await runInProcess([...apply, ...options]);
    return { exitCode, file: parseLossless<Recovered>(stdout).files[0] };
  };
  return { file: files[0], recover, stored: () => readFileSync(path) };
}

test.each([0, 5000])(
  'keeps a corrupt last record followed by %i zeros, unless told to discard it',
  async (zeros) => {
    const rotted = Buffer.concat([INTACT, Buffer.alloc(zeros)]);
    rotted.writeUInt8(rotted.readUInt8(750) ^ 1, 750);
    const { file, recover, stored } = await look(rotted);
    // The node's own classification is unchanged.
    expect(file).toMatchObject({
      classification: 'torn',
      action: 'discard_tail',
      may_be_record: true,
    });
    expect(await recover()).toMatchObject({
      exitCode: 4,
      file: { outcome: 'refused', may_be_record: true },
    });
    expect(stored()).toEqual(rotted);
    expect(await recover('--discard-recoverable')).toMatchObject({
      exitCode: 0,
      file: { outcome: 'discarded', may_be_record: true },
    });
    expect(stored()).toHaveLength(684);
  },
);

test.each([
  ['its offset', 701],
  ['its value', 750],
])('salvage heals a discarded record with a flipped bit in %s', async (_, position) => {
  const [directory, quarantine] = [join(tempDirectory(), 'orders-r0-s7'), tempDirectory()];
  const rotted = Buffer.from(INTACT);
  rotted.writeUInt8(rotted.readUInt8(position) ^ 1, position);
  mkdirSync(directory);
  writeFileSync(join(directory, '00000000000000000180.log'), rotted);
  const discard = ['--discard-recoverable', '--apply', '--quarantine', quarantine];
  await runInProcess(['recover', directory, ...discard]);

  const entry = join(quarantine, String(readdirSync(quarantine)[0]));
  const out = join(tempDirectory(), 'healed.log');
  await runInProcess(['salvage', entry, '--heal-bits', '--out', out]);
  expect(readFileSync(out)).toEqual(INTACT.subarray(684));
});

test.each([
  [[], 760],
  [['--no-reconstruct'], 684],
])(
  'a plan with the options %j leaves %i bytes of a log whose last record has a flipped bit',
  async (options, bytes) => {
    const home = tempDirectory();
    const [root, plan] = [join(home, 'n1'), join(home, 'plan.json')];
    const path = join(root, 'orders-r0-s7', '00000000000000000180.log');
    const rotted = Buffer.from(INTACT);
    rotted.writeUInt8(rotted.readUInt8(750) ^ 1, 750);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, rotted);

    await runInProcess(['diagnose', root, '--plan-out', plan, ...options]);
    await runInProcess(['apply', plan, root, '--apply', '--quarantine', join(home, 'quarantine')]);
    expect(readFileSync(path)).toEqual(INTACT.subarray(0, bytes));
  },
);

test.each([
  ['the file ends inside it', INTACT.subarray(0, 755)],
  [
    'only its magic was written, in preallocated space',
    Buffer.concat([INTACT.subarray(0, 688), Buffer.alloc(4000)]),
  ],
  ['the frame ends in zeros', Buffer.concat([INTACT.subarray(0, 735), Buffer.alloc(4000)])],
])('discards a torn write: %s', async (_, torn) => {
  const { file, recover, stored } = await look(torn);
  expect(file).toMatchObject({ classification: 'torn', may_be_record: false });
  expect(await recover()).toMatchObject({
    exitCode: 0,
    file: { outcome: 'discarded', may_be_record: false },
  });
  expect(stored()).toHaveLength(684);
});
