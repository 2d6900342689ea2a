// The repair image, with the containers of each manifest and the matching cluster file.
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { parse } from 'yaml';
import { Cluster, must, root } from './cluster.mjs';
import { buildImage, startContainer } from './image.mjs';
import { describeRejoin } from './rejoin.mjs';

const image = buildImage();
const manifest = (name) =>
  parse(fs.readFileSync(join(root, 'deploy/container', name), 'utf8'), { merge: true });

/** Lists the containers of the Compose override. */
function composeContainers() {
  const volumes = {
    'malachi-durable-1': 'n1',
    'malachi-durable-2': 'n2',
    'malachi-durable-3': 'n3',
  };
  return Object.values(manifest('compose.repair.yml').services).map((service) => {
    assert.equal(service.read_only, true);
    assert.match(service.tmpfs[0], /^\/tmp:/);
    const [volume, mountPath] = service.volumes[0].split(':');
    return { name: service.container_name, user: service.user, host: volumes[volume], mountPath };
  });
}

/** Lists the containers of the repair pods, in the namespace `default`. */
function podContainers() {
  const claims = { 'data-malachi-0': 'n1', 'data-malachi-1': 'n2', 'data-malachi-2': 'n3' };
  return manifest('repair-pods.yml').items.map(({ metadata, spec }) => {
    const [{ securityContext, volumeMounts }] = spec.containers;
    const volumeWith = (key) => spec.volumes.find((volume) => key in volume);
    const pathOf = (volume) => volumeMounts.find(({ name }) => name === volume.name).mountPath;
    assert.equal(securityContext.readOnlyRootFilesystem, true);
    assert.equal(pathOf(volumeWith('emptyDir')), '/tmp');
    const data = volumeWith('persistentVolumeClaim');
    return {
      name: `default.${metadata.name}`,
      user: `${spec.securityContext.runAsUser}:${spec.securityContext.runAsGroup}`,
      host: claims[data.persistentVolumeClaim.claimName],
      mountPath: pathOf(data),
    };
  });
}

/** Runs the containers for the duration of the enclosing suite. */
function deploy(name, containers) {
  const cluster = new Cluster(name);
  cluster.env.CONTAINERS = cluster.home;
  const stops = [];
  const start = async () => {
    for (const container of containers) {
      const volume = join(cluster.volumes, container.host);
      const script = join(cluster.home, container.name);
      stops.push(await startContainer(image, { ...container, volume, script }));
    }
  };
  const stop = async () => {
    for (const stopContainer of stops.splice(0)) assert.equal(await stopContainer(), 0);
  };
  before(start);
  after(stop);
  const transport = {
    // A server runs outside the repair container, which therefore cannot see its process.
    locate: (host) => ({ node: [process.execPath], volume: join(cluster.volumes, host) }),
    accessFile: join(cluster.home, containers.find(({ host }) => host === 'n2').name),
  };
  return { cluster, start, stop, transport };
}

describe('Compose', () => {
  const { cluster, transport } = deploy('compose', composeContainers());

  test('runs as uid 1000 with a read-only root, a noexec /tmp and its own processes', () => {
    const script = `
      while read -r key value _; do
        case $key in Uid: | CapEff:) echo "$value" ;; esac
      done </proc/self/status
      mkdir /app/x 2>&1
      echo >/tmp/x && chmod +x /tmp/x && /tmp/x 2>&1
      pwd; echo /app/data/ra/*; read -r init </proc/1/comm; echo "$init"`;
    const args = ['exec', 'malachi-repair2', 'sh', '-c', script];
    assert.match(
      must('docker', args, { env: cluster.env }),
      /^1000\n0+\n.*Read-only file system\n.*Permission denied\n\/app\/data\n\S*\/n2@[\d.]+\nsh\n$/,
    );
    assert.equal(image.config.User, '1000:1000');
  });

  test('refuses while a process in another container has the Raft WAL open', () => {
    cluster.plan();
    const wal = fs.openSync(join(cluster.volumes, 'n3/ra/n3@127.0.0.1/0000000000000001.wal'), 'a');
    try {
      assert.match(cluster.apply(4), /n3@127\.0\.0\.1: .*\.wal/);
    } finally {
      fs.closeSync(wal);
    }
    cluster.assertOriginal();
  });

  test('apply equals a local repair, and undo equals the original', () => {
    cluster.apply();
    cluster.assertRepaired();
    cluster.undo();
    cluster.assertOriginal();
  });

  describeRejoin(cluster, transport);
});

describe('Kubernetes', () => {
  const { cluster, start, stop, transport } = deploy('kubernetes', podContainers());

  test('apply equals a local repair', () => {
    cluster.plan();
    cluster.apply();
    cluster.assertRepaired();
  });

  test('reports deleted pods as unreachable, and undoes the plan from new pods', async () => {
    await stop();
    assert.match(cluster.apply(3), /cannot reach the host: .*"malachi-repair-0" not found/);
    await start();
    cluster.undo();
    cluster.assertOriginal();
  });

  describeRejoin(cluster, transport);
});
