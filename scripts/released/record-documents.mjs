// node scripts/released/record-documents.mjs CHECKOUT COMMIT: records the documents and placeholder records written by
// the release built in CHECKOUT.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:http';
import { join, resolve } from 'node:path';
import { root } from '../source.mjs';
import { PLACE } from './left.mjs';
import { unpack } from './unpack.mjs';
import { recordIfNew } from './store.mjs';

const [checkout, commit] = [resolve(process.argv[2]), process.argv[3]];
// An inventory's checksum covers its absolute paths, so they cannot be made anonymous afterwards.
// This fails if the directory exists, because the recording deletes it.
const cwd = PLACE;
mkdirSync(cwd);

const nodes = ['n1', 'n2', 'n3'].flatMap((name) => ['--node', `malachi@${name}=${name}`]);

const ACTIVE = { state: 'active', length: null, byte_size: null, sealed_at: null };

const run = (...args) => runWith({}, args);

/** Resolves to stdout. Exit code 1 reports findings and is not a failure. */
function runWith(environment, args) {
  const anonymous = `--require=${root}/scripts/released/anonymous.cjs`;
  const command = [anonymous, join(checkout, 'bin/malachi.js'), ...args];
  return new Promise((succeed, fail) => {
    execFile(
      process.execPath,
      command,
      { cwd, env: { PATH: process.env.PATH, ...environment } },
      (error, stdout) => (error && error.code !== 1 ? fail(error) : succeed(stdout)),
    );
  });
}

function record(name, file = name) {
  recordIfNew(join(cwd, file), commit, (release) => `documents/${release}-${name}`);
}

async function save(name, ...args) {
  writeFileSync(join(cwd, name), await run(...args));
  record(name);
}

/** Takes an inventory without records, and returns the arguments that read it. */
async function takeSizes() {
  writeFileSync(join(cwd, 'sizes.json'), await run('inventory', ...nodes));
  return ['--inventory', 'sizes.json'];
}

async function recordDocuments() {
  const metadata = ['--metadata', 'metadata.json'];
  await save('inventory.json', 'inventory', ...nodes);
  await save('records.json', 'inventory', '--records', ...nodes);
  await save('plan.json', 'plan-overrun', '--json', ...metadata, ...nodes);
  // The open copy of the active segment becomes the primary's, so both followers are fenced.
  cpSync(join(cwd, 'n1'), join(cwd, 'fenced'), { recursive: true });
  const blocked = ['n1=n2', 'n2=n1', 'n3=fenced'].flatMap((node) => ['--node', `malachi@${node}`]);
  await save('blocked-plan.json', 'plan-overrun', '--json', ...metadata, ...blocked);
  // Without n2, the overrun of n3 is skipped. The overrun of n1 is in another segment.
  const partial = [
    '--node',
    'malachi@n1=n1',
    '--node',
    'malachi@n3=n3',
    '--segment',
    'orders-r0-s1',
  ];
  await save('skipped-plan.json', 'plan-overrun', '--json', ...metadata, ...partial);
  await run('scrub', '--node', 'malachi@n2=n2', ...metadata, '--state', 'state');
  record('scrub.state', 'state');
  // Every replica gets the overrun of n3.
  for (const node of ['n1', 'n2'])
    cpSync(join(cwd, 'n3/orders-r0-s1'), join(cwd, node, 'orders-r0-s1'), { recursive: true });
  await save('exceeded-plan.json', 'plan-overrun', '--json', ...metadata, ...nodes);
  await save('undecided-plan.json', 'plan-overrun', '--json', ...metadata, ...(await takeSizes()));
  // A plan omits the segment unless its seal is confirmed.
  const confirmed = [...metadata, '--trust-metadata', 'orders-r0-s1'];
  await run('diagnose', ...confirmed, ...nodes, '--plan-out', 'exceeded-cluster-plan.json');
  record('exceeded-cluster-plan.json');
  // The orphan sweep would delete this directory, which has a segment's name but no log file.
  cpSync(join(cwd, 'n1'), join(cwd, 'cluttered'), { recursive: true });
  cpSync(join(cwd, 'metadata.json'), join(cwd, 'cluttered/notes-r0-s0/metadata.json'));
  await save(
    'other-contents-records.json',
    'inventory',
    '--records',
    '--node',
    'malachi@n1=cluttered',
  );
  // The only log file of this copy is sealed, and has no record.
  cpSync(join(cwd, 'n1/orders-r0-s0'), join(cwd, 'emptied/orders-r0-s0'), { recursive: true });
  writeFileSync(join(cwd, 'emptied/orders-r0-s0/00000000000000000000.log'), '');
  await save('empty-sealed-records.json', 'inventory', '--records', '--node', 'malachi@n1=emptied');
}

/** Both copies have the same offsets, so only `differs_from_live` shows that the saved copy is needed. */
async function recordSavedCopy() {
  const copies = [
    { path: 'events-r0-s0', records: [{ value: 'new' }] },
    { path: 'events-r0-s0.bak', records: [{ value: 'old' }] },
  ];
  writeFileSync(join(cwd, 'spec.json'), JSON.stringify({ copies }));
  await run('fixture', 'spec.json', '--out', 'saved');
  await save('saved-copy-records.json', 'inventory', '--records', '--node', 'malachi@n1=saved');
}

/** The live copy was truncated before two corrupt records, which only `tail.frames` of the saved copy shows. */
async function recordSavedTail() {
  const records = ['a', 'b', 'c', 'd'].map((value) => ({ value }));
  const damage = [2, 3].map((frame) => ({ step: 'flip', at: { frame, part: 'crc' } }));
  const copies = [
    { path: 'events-r0-s0', records: records.slice(0, 2) },
    { path: 'events-r0-s0.bak', records, damage },
  ];
  writeFileSync(join(cwd, 'spec.json'), JSON.stringify({ copies }));
  await run('fixture', 'spec.json', '--out', 'tail');
  await save('saved-tail-records.json', 'inventory', '--records', '--node', 'malachi@n1=tail');
}

/** Records the documents whose keys only an old or imprecise snapshot produces. */
async function recordSnapshotDocuments() {
  const saveWith = (name, command, changeSegments) => {
    const snapshot = JSON.parse(readFileSync(join(cwd, 'metadata.json'), 'utf8'));
    const [range] = snapshot.topics[0].ranges;
    range.segments = changeSegments(range.segments);
    writeFileSync(join(cwd, 'changed.json'), JSON.stringify(snapshot));
    return save(name, command, '--json', '--metadata', 'changed.json', ...nodes);
  };
  // This snapshot predates the seal that n3 has overrun.
  await saveWith('hidden-plan.json', 'plan-overrun', ([s0, s1]) => [s0, { ...s1, ...ACTIVE }]);
  await saveWith('zoneless-comparison.json', 'compare', (segments) =>
    segments.map((one) => ({ ...one, sealed_at: one.sealed_at && '2023-11-14T22:13:20' })),
  );
}

/** The snapshot has a legal hold and unreadable seal times, and predates the roll from s6 to s7. */
async function recordHeldDocuments() {
  const snapshot = JSON.parse(readFileSync(join(cwd, 'metadata.json'), 'utf8'));
  const [topic] = snapshot.topics;
  const [range] = topic.ranges;
  topic.legal_hold = true;
  range.segments = [
    ...range.segments.slice(0, 6).map((one) => ({ ...one, sealed_at: 'yesterday' })),
    { ...range.segments[6], ...ACTIVE },
  ];
  writeFileSync(join(cwd, 'held.json'), JSON.stringify(snapshot));
  const held = ['--json', '--metadata', 'held.json'];
  // Sizes have no timestamps, so the batch leaves the confirmation of its seals to `settle`.
  await save('held-plan.json', 'plan-overrun', ...held, ...(await takeSizes()));
  await save('rolled-plan.json', 'plan-overrun', ...held, ...nodes);
  // The overrun copy of s1 cannot confirm its seal.
  await save('held-comparison.json', 'compare', ...held, '--node', 'malachi@n3=n3');
}

/** Records both inventories of a copy of n1 that has a different fault in each of four segments. */
async function recordFaults() {
  const at = (path) => join(cwd, 'faulty', path);
  const copies = [
    // A backup of a sealed segment has other records.
    { path: 'orders-r0-s0.bak', records: [{ value: 'other', count: 40 }], sealed: true },
    // A batch file is torn.
    {
      path: 'orders-r0-s2',
      base_offset: 70,
      records: [{ value: 'batched', count: 30 }],
      batches: { records: 10, codec: 'none' },
      damage: [{ step: 'cut', by: 5 }],
    },
    // The last file of the active segment was moved into a subdirectory.
    { path: 'orders-r0-s7/moved', base_offset: 190, records: [{ value: 'moved' }] },
  ];
  writeFileSync(join(cwd, 'spec.json'), JSON.stringify({ copies }));
  await run('fixture', 'spec.json', '--out', 'faults');
  cpSync(join(cwd, 'n1'), at(''), { recursive: true });
  for (const { path } of copies) {
    rmSync(at(path), { recursive: true, force: true });
    renameSync(join(cwd, 'faults', path), at(path));
  }

  // An inventory of sizes looks for batch files only in format 2.
  const marker = at('malachi.format');
  writeFileSync(marker, readFileSync(marker, 'utf8').replace('format=1', 'format=2'));

  // A bad sector hides whether this copy has records beyond its seal.
  rmSync(at('orders-r0-s1'), { recursive: true });
  cpSync(join(cwd, 'n3/orders-r0-s1'), at('orders-r0-s1'), { recursive: true });
  const { ino, mtimeMs } = statSync(at('orders-r0-s1/00000000000000000040.log'));
  const badSector = {
    NODE_OPTIONS: `--require=${root}/test/helpers/disk/bad-sector.cjs`,
    BAD_FILE: `${ino}:${mtimeMs}`,
    BAD_POSITION: '0',
  };

  const node = ['--node', 'malachi@n1=faulty'];
  await save('faulty-inventory.json', 'inventory', ...node);
  const records = await runWith(badSector, ['inventory', '--records', ...node]);
  writeFileSync(join(cwd, 'faulty-records.json'), records);
  record('faulty-records.json');
}

/** Records the documents whose keys only Raft state produces. */
async function recordRaftDocuments() {
  const saveFile = async (name, ...args) => {
    await run(...args, name);
    record(name);
  };
  const outages = {
    minority: '108-1',
    expired: 'expired-ranges/refilled-range',
    outdated: '302-0',
  };
  for (const [directory, name] of Object.entries(outages))
    unpack(join(root, `fixtures/golden-ordinary/${name}.tar.br`), join(cwd, directory));
  await save('minority-plan.json', 'plan-overrun', '--json', 'minority/v/n1', '--partial');
  await saveFile('minority-metadata.json', 'metadata', '--ra-dir', 'minority/v/n1', '--out');
  const members = ['n1', 'n2', 'n3'].flatMap((node) => ['--ra-dir', `expired/v/${node}`]);
  await saveFile('expired-metadata.json', 'metadata', ...members, '--out');
  await saveFile('expired-cluster-plan.json', 'diagnose', 'expired/v', '--plan-out');
  const outdated = ['outdated/v', '--metadata', 'outdated/old.json'];
  await save('outdated-plan.json', 'plan-overrun', '--json', ...outdated);
  await save('outdated-comparison.json', 'compare', '--json', 'outdated/v');
}

/** Serves the fixture's topics from a mock dashboard. */
async function recordMetadata() {
  const { topics } = JSON.parse(readFileSync(join(cwd, 'metadata.json'), 'utf8'));
  const routes = new Map([
    ['/ready', {}],
    ['/metrics', { topics }],
    ...topics.map((topic) => [`/topic?name=${topic.name}`, topic]),
  ]);
  const server = createServer(({ url }, response) => {
    response.writeHead(routes.has(url) ? 200 : 404).end(JSON.stringify(routes.get(url) ?? {}));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${server.address().port}`;
  await run('metadata', '--url', url, '--out', 'saved.json').finally(() => server.close());
  record('metadata.json', 'saved.json');
}

/** Loses one record of each size at which the placeholder's encoding changes. */
async function recordPlaceholders() {
  const records = [40, 46, 47, 54, 61, 5000].flatMap((frameBytes) => [
    { value: 'intact' },
    { value: 'x'.repeat(frameBytes - 39) },
  ]);
  records.push({ value: 'intact' });
  const damage = [1, 3, 5, 7, 9, 11].map((frame) => ({ step: 'flip', at: { frame, part: 'crc' } }));
  const copies = [
    { path: 'original/events-r0-s0', records, sealed: true },
    { path: 'filled/events-r0-s0', records, sealed: true, damage },
  ];
  writeFileSync(join(cwd, 'spec.json'), JSON.stringify({ copies }));
  await run('fixture', 'spec.json', '--out', 'made');
  const segment = {
    seq: 0,
    state: 'sealed',
    start_offset: 0,
    length: records.length,
    byte_size: records.reduce((sum, { value }) => sum + 39 + value.length, 0),
    primary: 'malachi@n1',
    replica_set: ['malachi@n1'],
  };
  const topics = [{ name: 'events', ranges: [{ seq: 0, state: 'active', segments: [segment] }] }];
  writeFileSync(join(cwd, 'made/metadata.json'), JSON.stringify({ topics }));
  const cluster = ['--node', 'malachi@n1=made/filled', '--metadata', 'made/metadata.json'];
  await run('repair', ...cluster, '--segment', 'events-r0-s0', '--fill-lost', '--apply', '--yes');
  recordIfNew(join(cwd, 'made'), commit, (release) => `${release}/placeholders`);
}

try {
  cpSync(join(root, 'fixtures/incident'), cwd, { recursive: true });
  // These come first, because `recordDocuments` changes the copies.
  await recordSnapshotDocuments();
  await recordHeldDocuments();
  await recordFaults();
  await recordDocuments();
  await recordSavedCopy();
  await recordSavedTail();
  await recordRaftDocuments();
  await recordMetadata();
  await recordPlaceholders();
} finally {
  rmSync(cwd, { recursive: true, force: true });
}
