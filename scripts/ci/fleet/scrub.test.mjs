import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { test } from 'node:test';
import { Bed } from './bed.mjs';

test('installs and starts the timer idempotently', async () => {
  const bed = new Bed();
  try {
    bed.writeInventory();
    const host = join(bed.home, 'n1');
    const units = join(host, 'etc/systemd/system');
    mkdirSync(units, { recursive: true });
    const variables = {
      malachi_systemd_dir: units,
      malachi_settings_dir: join(host, 'etc/malachi'),
      malachi_kept_metadata: join(host, 'kept.json'),
    };
    const args = ['--limit', 'n1', '--extra-vars', JSON.stringify(variables)];
    const environment = {
      PATH: `${fileURLToPath(new URL('bin', import.meta.url))}:${process.env.PATH}`,
      SYSTEMD_ROOT: host,
    };
    const check = await bed.play('scrub', ['--check', ...args], environment);
    assert.equal(check.status, 0, check.text);
    assert.deepEqual(readdirSync(host, { recursive: true }).sort(), [
      'etc',
      'etc/systemd',
      'etc/systemd/system',
    ]);

    const run = await bed.play('scrub', args, environment);
    assert.deepEqual([run.status, run.changed], [0, 5], run.text);
    const settings = readFileSync(join(host, 'etc/malachi/scrub-n1.env'), 'utf8');
    const lines = ['NODE=malachi@n1', `LOG_ROOT=${host}/data`, 'MAX_RATE=50MiB', 'OPTIONS=', ''];
    assert.equal(settings, lines.join('\n'));

    const service = join(units, 'malachi-scrub@.service');
    const shipped = new URL('../../../deploy/systemd/malachi-scrub@.service', import.meta.url);
    assert.equal(readFileSync(service, 'utf8'), readFileSync(shipped, 'utf8'));

    // An installed unit keeps its user.
    writeFileSync(service, readFileSync(service, 'utf8').replace(/^User=1000$/m, 'User=malachi'));
    const again = await bed.play('scrub', args, environment);
    assert.match(readFileSync(service, 'utf8'), /^User=malachi$/m);
    assert.deepEqual([again.status, again.changed], [0, 0], again.text);

    // The scrub uses the metadata snapshot once it exists.
    writeFileSync(variables.malachi_kept_metadata, '{}');
    const knowing = await bed.play('scrub', args, environment);
    assert.deepEqual([knowing.status, knowing.changed], [0, 1], knowing.text);
    assert.match(
      readFileSync(join(host, 'etc/malachi/scrub-n1.env'), 'utf8'),
      /^OPTIONS=--metadata .*kept\.json$/m,
    );
  } finally {
    bed.close();
  }
});
