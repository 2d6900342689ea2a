import assert from 'node:assert/strict';
import {
  copyFileSync,
  mkdirSync,
  readFileSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { after, before, test } from 'node:test';
import { Bed } from './bed.mjs';

let bed;
before(() => {
  bed = new Bed();
  bed.reset();
});
after(() => bed.close());

test('uses only the newest metadata snapshot', async () => {
  const variables = {
    malachi_metadata: '{{ malachi_metadata_of_hosts }}',
    malachi_kept_metadata: `${bed.home}/{{ inventory_hostname }}/kept.json`,
  };
  const args = ['--extra-vars', JSON.stringify(variables)];
  const none = await bed.play('inventory', args);
  assert.notEqual(none.status, 0);
  assert.match(none.text, /No host has a metadata snapshot\./);

  copyFileSync(join(bed.home, 'cluster/metadata.json'), join(bed.home, 'n2/kept.json'));
  const old = join(bed.home, 'n3/kept.json');
  writeFileSync(old, '{"topics": []}');
  utimesSync(old, 1e9, 1e9);
  const run = await bed.play('inventory', args);
  assert.equal(run.status, 0, run.text);
  const report = (name) => readFileSync(join(bed.home, 'malachi-report', name), 'utf8');
  assert.equal(report('metadata.json'), readFileSync(join(bed.home, 'n2/kept.json'), 'utf8'));
});

test('installs the service idempotently, with a password file that only root can read', async () => {
  const host = join(bed.home, 'n1');
  const units = join(host, 'etc/systemd/system');
  mkdirSync(units, { recursive: true });
  const variables = {
    malachi_systemd_dir: units,
    malachi_settings_dir: join(host, 'etc/malachi'),
    malachi_metadata_password: 'Persimmon',
  };
  const args = ['--limit', 'n1', '--extra-vars', JSON.stringify(variables)];
  const environment = {
    PATH: `${fileURLToPath(new URL('bin', import.meta.url))}:${process.env.PATH}`,
    SYSTEMD_ROOT: host,
  };
  // A new unit takes the user of the scrub, which reads its snapshot.
  writeFileSync(join(units, 'malachi-scrub@.service'), '[Service]\nUser=malachi\n');
  const run = await bed.play('metadata', args, environment);
  assert.match(readFileSync(join(units, 'malachi-metadata@.service'), 'utf8'), /^User=malachi$/m);
  assert.deepEqual([run.status, run.changed], [0, 5], run.text);
  const password = join(host, 'etc/malachi/metadata-n1.password');
  assert.equal(readFileSync(password, 'utf8'), 'Persimmon\n');
  assert.equal(statSync(password).mode & 0o777, 0o600);

  const again = await bed.play('metadata', args, environment);
  assert.deepEqual([again.status, again.changed], [0, 0], again.text);
});
