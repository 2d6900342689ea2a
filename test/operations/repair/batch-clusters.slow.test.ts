import { existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { supportsBatches } from '../../../src/engine/copies/root-release.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { writeBatches } from '../../helpers/clusters/batch-copy.js';
import { SEGMENT, writeActive, writeSealed } from '../../helpers/clusters/repair-files.js';
import { NODES } from '../../helpers/clusters/snapshots.js';
import { frames } from '../../helpers/clusters/copies.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import { faultStream, misdirectWrite } from '../../helpers/ledger/faults.js';
import { batchOffsets, batches, isPlaceholder, logPaths } from '../../helpers/ledger/frames.js';
import { checkSeed, isListed } from '../../helpers/ledger/ledger.js';
import { randomFrom } from '../../helpers/records/random.js';
import { readableFrames } from '../../helpers/operations/repairing.js';
import { distinctSeeds, seedCount, seeds } from '../../helpers/seeds.js';

const CLUSTERS = 30;
const METHODS = ['--heal-bits', '--splice'];

const VARIANTS = {
  corruption: distinctSeeds(CLUSTERS, [1, 2, 3, 8, 17, 19, 20, 21, 29]),
  'added faults': distinctSeeds(CLUSTERS, [2, 11, 14, 15]),
  reconstruction: seeds(CLUSTERS).slice(0, seedCount(CLUSTERS) / 3),
};
/** Regression seeds: a misdirected write can add foreign records or hide intact records. */
const MISDIRECTED = [43000049, 43000100, 43000149, 43000178, 43000200, 43000432, 43001168];
/** Seeds in which the first repair stops, and needs an answer. */
const QUESTIONS = [
  ['corruption', 7015],
  ['added faults', 7003],
] as const;
const CASES = [
  ...Object.entries(VARIANTS).flatMap(([variant, own]) =>
    own.map((seed) => [variant, seed] as const),
  ),
  ...MISDIRECTED.map((seed) => ['added faults', seed] as const),
  ...QUESTIONS,
];

/**
 * Returns the options that answer a legitimate question of the repair, or `null` if it asks none.
 *
 * @param faulty the node with a misdirected write. Only its foreign batches can rival a record or exceed the seal.
 */
function answerTo(output: string, faulty: string | undefined, given: readonly string[]) {
  const text = output.replace(/\s+/g, ' ');
  if (text.includes(`Add ${METHODS.join(' ')}`) && !given.includes('--splice')) return METHODS;
  if (faulty === undefined) return null;

  const conflict = /^ +conflict: offset.*/m.exec(output)?.[0];
  if (conflict?.includes(faulty) && !given.includes('--prefer')) {
    const other = NODES.find((node) => node !== faulty && conflict.includes(node));
    return other ? ['--segment', SEGMENT, '--prefer', other] : null;
  }
  const asksForTrust = text.includes('a majority may exceed the seal');
  return asksForTrust && !given.includes('--trust-metadata') ? ['--trust-metadata', SEGMENT] : null;
}

test.each(CASES)('recovers every intact batch, with %s: cluster %i', async (variant, seed) => {
  const random = randomFrom(seed);
  const place = tempDirectory();
  const written = 8 + random(40);
  const length = random(2) ? written - random(6) : null;
  const copies = NODES.map((node) => join(place, node, SEGMENT));
  const replicas = copies.map((copy, at) => {
    const isMissing = at > 0 && random(8) === 0;
    mkdirSync(dirname(copy));
    writeFileSync(
      join(dirname(copy), 'malachi.format'),
      `format=${isMissing ? 1 : 2}\nwritten_by=0.28.0\nrequires=0.24.0\n`,
    );
    if (isMissing) return { records: 0, offsets: [] };

    const records = at > 0 && random(2) ? 1 + random(written) : written;
    return { records, offsets: writeBatches(random, copy, records) };
  });
  const intact = replicas.map(({ offsets }) => offsets);
  const overruns = replicas.filter(({ records }) => length !== null && records > length);
  const confirming = 2 * overruns.length > NODES.length ? ['--trust-metadata', SEGMENT] : [];
  const stream = faultStream(seed);
  const target = copies[stream(copies.length)] ?? '';
  const faults =
    variant === 'corruption' ? [] : misdirectWrite(stream, target, 0n, written, batches);
  const remaining = logPaths(target).flatMap((path) => batchOffsets(readFileSync(path)));
  const whole = intact.flatMap((offsets, at) =>
    offsets.filter((offset) => copies[at] !== target || remaining.includes(offset)),
  );
  const metadata = [
    '--metadata',
    length === null ? writeActive(place) : writeSealed(place, 0, length),
  ];
  const nodes = NODES.flatMap((node) => ['--node', `${node}=${join(place, node)}`]);
  const run = async (...words: string[]) => {
    const { exitCode, stdout, stderr } = await runInProcess(words);
    return { exitCode, stdout, what: `seed ${seed}, ${words[0]}: ${stdout}${stderr}` };
  };
  await checkSeed(`batch-${seed}${faults.length > 0 ? '-faults' : ''}`, place, faults, async () => {
    const inventory = join(place, 'inventory.json');
    writeFileSync(inventory, (await run('inventory', '--records', ...nodes)).stdout);
    const verdictOf = async (...given: string[]) =>
      /"verdict": "\w+"/.exec((await run('compare', '--json', ...given, ...metadata)).stdout)?.[0];
    expect(await verdictOf('--inventory', inventory), `seed ${seed}`).toBe(
      await verdictOf(...nodes),
    );

    const stateOf = () => copies.map((copy) => existsSync(copy) && readTree(copy));
    const before = stateOf();
    const quarantine = join(place, 'quarantine');
    const inputs = [...nodes, ...metadata, ...confirming];
    const changing = [...inputs, '--quarantine', quarantine, '--apply', '--yes'];
    const tryRepair = (...answers: string[]) =>
      run('repair', '--fill-lost', ...answers, ...changing);

    // The operator answers each question as the output advises. Until then, the repair changes nothing.
    const faulty = faults.length > 0 ? NODES[copies.indexOf(target)] : undefined;
    const answers = variant === 'reconstruction' ? [...METHODS] : [];
    let repair = await tryRepair(...answers);
    for (let answer; (answer = answerTo(repair.what, faulty, answers));) {
      expect(repair.exitCode, repair.what).not.toBe(0);
      expect(stateOf(), repair.what).toEqual(before);
      answers.push(...answer);
      repair = await tryRepair(...answers);
    }
    expect(repair.exitCode, repair.what).toBeLessThan(2);
    await run('settle', '--all', ...changing);
    await run('recover', ...copies, '--quarantine', quarantine, '--apply');
    for (const command of ['compare', 'diagnose', 'plan-overrun', 'repair']) {
      const { exitCode, what } = await run(command, ...nodes, ...metadata);
      expect(exitCode, what + repair.what).toBe(0);
    }
    const isUnacknowledged = (offset: number): boolean =>
      length === null &&
      isListed(repair.stdout, 'drops', SEGMENT, offset) &&
      intact.filter((offsets) => offsets.includes(offset)).length < 2;
    for (const copy of copies) {
      const records = readableFrames(copy);
      const isOwn = (offset: number): boolean =>
        records[offset]?.equals(frames(offset, offset + 1)) === true;
      expect(
        whole.filter(
          (offset) => offset < (length ?? written) && !isOwn(offset) && !isUnacknowledged(offset),
        ),
        repair.what,
      ).toEqual([]);
      expect(
        records.filter(
          (record, offset) =>
            !isOwn(offset) &&
            !isPlaceholder(record) &&
            !isListed(repair.stdout, 'keeps', SEGMENT, offset),
        ),
        repair.what,
      ).toEqual([]);
      expect((await run('inspect', '--json', copy)).stdout, repair.what).not.toContain(
        '"format": "record"',
      );
      expect(supportsBatches(nodeDisk, dirname(copy))).toBe(true);
    }
    if (existsSync(quarantine))
      await run(
        'restore',
        ...readdirSync(quarantine).map((name) => join(quarantine, name)),
        '--apply',
      );
    expect(stateOf(), `seed ${seed}`).toEqual(before);
  });
});
