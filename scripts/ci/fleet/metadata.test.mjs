import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { after, before, test } from 'node:test';
import { parseEnv } from 'node:util';
import { Bed } from './bed.mjs';

let bed;
before(() => {
  bed = new Bed();
  bed.reset();
});
after(() => bed.close());

test('uses only the recent snapshot that has the latest seal', async () => {
  const variables = {
    malachi_metadata: '{{ malachi_metadata_of_hosts }}',
    malachi_kept_metadata: `${bed.home}/{{ inventory_hostname }}/kept.json`,
  };
  const args = ['--extra-vars', JSON.stringify(variables)];
  const none = await bed.play('inventory', args);
  assert.notEqual(none.status, 0);
  assert.match(none.text, /No host has a metadata snapshot\./);

  const now = Date.now();
  const save = (host, ageMinutes, snapshot) => {
    const path = join(bed.home, host, 'kept.json');
    const time = new Date(now - ageMinutes * 60_000);
    writeFileSync(path, JSON.stringify(snapshot));
    utimesSync(path, time, time);
  };
  const sealedAt = (time) => {
    const snapshot = JSON.parse(readFileSync(join(bed.home, 'cluster/metadata.json'), 'utf8'));
    const segments = snapshot.topics.flatMap(({ ranges }) => ranges.flatMap((one) => one.segments));
    segments.find(({ state }) => state === 'sealed').sealed_at = time;
    return snapshot;
  };
  // n1 is cut off and has missed a seal. n3 stopped saving long ago, and its latest seal has expired since.
  save('n1', 0, sealedAt(now - 2000));
  save('n2', 4, sealedAt(now - 1000));
  save('n3', 60, sealedAt(now));
  const run = await bed.play('inventory', args);
  assert.equal(run.status, 0, run.text);
  assert.match(run.text, /Using the metadata snapshot of n2, saved at \d{4}-\d\d-\d\d \d\d:/);
  const report = (name) => readFileSync(join(bed.home, 'malachi-report', name), 'utf8');
  assert.equal(report('metadata.json'), readFileSync(join(bed.home, 'n2/kept.json'), 'utf8'));
});

const settingsOf = (host) => join(bed.home, host, 'etc/malachi');
const unitsOf = (host) => join(bed.home, host, 'etc/systemd/system');

/** Runs the installed unit's command as systemd would, with echo as the program. Returns the arguments. */
function serviceArguments(host) {
  const unit = readFileSync(join(unitsOf(host), 'malachi-metadata@.service'), 'utf8')
    .replaceAll('\\\n', ' ')
    .replaceAll('%i', host);
  const settings = parseEnv(readFileSync(join(settingsOf(host), `metadata-${host}.env`), 'utf8'));

  const credentials = join(bed.home, host, 'credentials');
  mkdirSync(credentials);
  for (const [, name, text] of unit.matchAll(/^SetCredential=(\w+):(.*)$/gm))
    writeFileSync(join(credentials, name), text.replaceAll('\\n', '\n'));
  for (const [, name, path] of unit.matchAll(/^LoadCredential=(\w+):(.*)$/gm)) {
    const source = join(bed.home, host, path);
    const target = join(credentials, name);
    if (existsSync(source)) copyFileSync(source, target);
    else assert.ok(existsSync(target), `systemd would require ${path}`);
  }

  const [, command] = /^ExecStart=(.*)$/m.exec(unit);
  const script = command.replaceAll('$$', '$').replace('/usr/bin/malachi', 'echo');
  const env = { ...settings, PATH: process.env.PATH, CREDENTIALS_DIRECTORY: credentials };
  const output = execFileSync('sh', ['-c', script], { env, encoding: 'utf8' });
  return output.trimEnd().replaceAll(credentials, '%d');
}

test('installs the service idempotently with a password, a token or no login', async () => {
  const hosts = {
    n1: { malachi_metadata_password: 'Persimmon' },
    n2: {
      malachi_metadata_password: 'Persimmon',
      malachi_metadata_token: 'mlc_Quince',
      malachi_metadata_ca_file: '/etc/malachi/ca.crt',
    },
    n3: {},
  };
  bed.writeInventory(hosts);
  for (const host of Object.keys(hosts)) mkdirSync(unitsOf(host), { recursive: true });
  // A new unit takes the user of the scrub, which reads its snapshot.
  writeFileSync(join(unitsOf('n1'), 'malachi-scrub@.service'), '[Service]\nUser=malachi\n');
  // This host changes from a password to a token.
  mkdirSync(settingsOf('n2'));
  writeFileSync(join(settingsOf('n2'), 'metadata-n2.password'), 'Persimmon\n');

  const variables = {
    malachi_systemd_dir: unitsOf('{{ inventory_hostname }}'),
    malachi_settings_dir: settingsOf('{{ inventory_hostname }}'),
  };
  const args = ['--limit', 'n1,n2,n3', '--diff', '-v', '--extra-vars', JSON.stringify(variables)];
  const environment = {
    PATH: `${fileURLToPath(new URL('bin', import.meta.url))}:${process.env.PATH}`,
    SYSTEMD_ROOT: join(bed.home, 'n1'),
  };
  const run = await bed.play('metadata', args, environment);
  assert.equal(run.status, 0, run.text);
  assert.match(run.text, /^n1 .* changed=5 .*\nn2 .* changed=5 .*\nn3 .* changed=4 /m);
  assert.doesNotMatch(run.text, /Persimmon|Quince/);
  const unit = readFileSync(join(unitsOf('n1'), 'malachi-metadata@.service'), 'utf8');
  assert.match(unit, /^User=malachi$/m);

  const filesOf = (host) =>
    readdirSync(settingsOf(host)).map((name) => {
      const path = join(settingsOf(host), name);
      return [name, statSync(path).mode & 0o777, readFileSync(path, 'utf8')];
    });
  assert.deepEqual(filesOf('n1'), [
    ['metadata-n1.env', 0o644, 'URL=http://127.0.0.1:4041\nLOGIN_NAME=kit\n'],
    ['metadata-n1.password', 0o600, 'Persimmon\n'],
  ]);
  assert.deepEqual(filesOf('n2'), [
    ['metadata-n2.env', 0o644, 'URL=https://n2:4041\nNODE_EXTRA_CA_CERTS=/etc/malachi/ca.crt\n'],
    ['metadata-n2.token', 0o600, 'mlc_Quince\n'],
  ]);
  assert.deepEqual(filesOf('n3'), [['metadata-n3.env', 0o644, 'URL=http://127.0.0.1:4041\n']]);

  const common = (host, origin) =>
    `metadata --quiet --url ${origin}:4041 --out %S/malachi-metadata/${host}.json --every 5m`;
  assert.deepEqual(Object.keys(hosts).map(serviceArguments), [
    `${common('n1', 'http://127.0.0.1')} --user kit --password-file %d/password`,
    `${common('n2', 'https://n2')} --token-file %d/token`,
    common('n3', 'http://127.0.0.1'),
  ]);

  const again = await bed.play('metadata', args, environment);
  assert.deepEqual([again.status, again.changed], [0, 0], again.text);
});
