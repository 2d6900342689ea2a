// node scripts/released/record-left.mjs CHECKOUT COMMIT MARKER…: kills commands of the release
// built in CHECKOUT while they modify a copy of `fixtures/incident`, and records the files left
// with each of the given intent markers.
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { root } from '../source.mjs';
import { PLACE, renamePlace } from './left.mjs';

const [checkout, commit, ...notes] = process.argv.slice(2);
const incident = join(root, 'fixtures/incident');
const nodes = ['n1', 'n2', 'n3'].flatMap((name) => ['--node', `malachi@${name}=${name}`]);
const cluster = ['--metadata', 'metadata.json', ...nodes];
const changing = ['--apply', '--yes'];
const kept = ['--quarantine', 'kept'];
const SETTLE = ['settle', ...changing, ...kept, ...cluster];

/** For each intent marker: the setup, the command to kill and the copy that it modifies. */
const WORK = {
  SETTLING: { run: () => SETTLE, copy: 'n3/orders-r0-s1' },
  RESTORING: {
    before: SETTLE,
    run: (place) => ['restore', ...changing, ...entriesOf(place, 'malachi@n3.')],
    copy: 'n3/orders-r0-s1',
  },
  RECOVERING: { run: () => ['recover', ...changing, ...kept, 'n1'], copy: 'n1/orders-r0-s3' },
  REPAIRING: {
    run: () => ['repair', ...changing, ...kept, ...cluster, '--segment', 'orders-r0-s4'],
    copy: 'n2/orders-r0-s4',
  },
};

function entriesOf(place, start) {
  const names = readdirSync(join(place, 'kept')).filter((name) => name.startsWith(start));
  return names.map((name) => join('kept', name));
}

function run(place, words, killAfter = 0) {
  const preloads = ['anonymous', 'kill-after'].map(
    (name) => `--require=${root}/scripts/released/${name}.cjs`,
  );
  const env = { PATH: process.env.PATH, KILL_AFTER: String(killAfter) };
  const bin = join(resolve(checkout), 'bin/malachi.js');
  const options = { cwd: place, env, encoding: 'utf8' };
  return spawnSync(process.execPath, [...preloads, bin, ...words], options);
}

for (const note of notes) {
  const { before, run: words, copy } = WORK[note];
  for (let calls = 1; ; calls++) {
    const place = mkdtempSync(join(tmpdir(), 'malachi-left-'));
    try {
      cpSync(incident, place, { recursive: true });
      if (before) run(place, before);
      const log = readdirSync(join(place, copy)).find((name) => name.endsWith('.log'));
      const read = () => readFileSync(join(place, copy, log));
      const whole = read();
      const { signal, stderr } = run(place, words(place), calls);
      if (signal === null)
        throw new Error(`${note}: no kill point left this marker with a modified log: ${stderr}`);
      if (!existsSync(join(place, copy, note)) || read().equals(whole)) continue;
      save(place, copy, join(root, 'fixtures/released/left', `${commit}-${note}`));
      break;
    } finally {
      rmSync(place, { recursive: true, force: true });
    }
  }
}

function save(place, copy, target) {
  rmSync(target, { recursive: true, force: true });
  const entries = entriesOf(place, '').filter((entry) => entry.includes(basename(copy)));
  for (const part of [copy, ...entries]) {
    cpSync(join(place, part), join(target, part), { recursive: true });
  }
  renamePlace(target, place, PLACE);
}
