// Uses the library on a new example cluster. Each test runner loads the package in its own way.
const assert = require('node:assert/strict');
const { cpSync, mkdirSync, mkdtempSync } = require('node:fs');

module.exports = async function useLibrary(kit) {
  const home = mkdtempSync('run-');
  cpSync('demo', `${home}/demo`, { recursive: true });
  const cluster = { targets: [`${home}/demo`], metadata: `${home}/demo/metadata.json` };
  const quarantine = `${home}/quarantine`;

  const { files } = await kit.inspect(kit.nodeDisk, [`${home}/demo/n3`]);
  assert.equal(files.map((file) => file.classification).join(), 'clean,rot,torn');
  assert.equal((await kit.compare(cluster)).segments.length, 3);
  assert.equal((await kit.repair({ ...cluster, quarantine })).errors.length, 0);
  await assert.rejects(kit.diagnose({ ...cluster, metadata: 'absent' }), kit.InvalidInputError);

  const out = `${home}/plan.json`;
  const writing = { ...cluster, quarantine, apply: true, yes: true };
  await kit.createPlan({ ...cluster, out });
  assert.equal((await kit.applyPlan(out, writing)).diagnosis.summary.isHealthy, true);
  await kit.restorePlan(out, writing);
  assert.equal((await kit.diagnose(cluster)).summary.isHealthy, false);

  mkdirSync(`${home}/events-r0-s0`);
  const store = kit.SegmentStore.open(kit.segmentFiles(`${home}/events-r0-s0`, 0n));
  const record = { timestamp: 1n, key: null, headers: [] };
  assert.throws(() => store.append({ ...record, value: 'paid' }), TypeError);
  store.append({ ...record, value: Buffer.from('paid') });
  store.sync();
  assert.equal(
    store
      .read(0n)
      .records.map(({ value }) => Buffer.from(value))
      .join(),
    'paid',
  );
  store.close();
};
