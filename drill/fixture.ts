/*
 * Saves an incident as test data:
 *
 *   v/NODE/{log,ra}  the volumes, before any repair
 *   ledger.json      the keys that consumers must get, by topic
 *   outage.json      the release, what happened, which nodes still ran, and the fate of all other keys
 */
import { cpSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Incident } from './incidents/incidents.ts';
import { TOPICS, type Scene } from './incidents/scene.ts';
import { keysOf } from './ledger.ts';
import { hostOf } from './server/settings.ts';

export function copyVolumes(from: string, to: string): void {
  cpSync(join(from, 'v'), join(to, 'v'), { recursive: true, preserveTimestamps: true });
}

export function versionOf(release: string): string {
  const [, version] = readFileSync(join(release, 'releases', 'start_erl.data'), 'utf8').split(' ');
  return String(version).trim();
}

/** Copies the volumes at one moment, also those of running nodes. */
export function saveFixture(scene: Scene, incident: Incident, server: string, to: string): void {
  const { cluster, history } = scene;
  cluster.whileFrozen(() => copyVolumes(cluster.directory, to));
  for (const file of globSync('v/*/ra/**/ra.log*', { cwd: to })) rmSync(join(to, file));

  const save = (name: string, value: object) =>
    writeFileSync(join(to, name), `${JSON.stringify(value, null, 2)}\n`);
  const acknowledged = TOPICS.map((topic) => [
    topic,
    keysOf(history.ledger, topic, 'acknowledged'),
  ]);
  save('ledger.json', Object.fromEntries(acknowledged) as object);
  save('outage.json', {
    server,
    running: cluster.running.map(hostOf),
    events: incident.story,
    other_records: Object.fromEntries(
      history.ledger.entries().filter(([, fate]) => fate !== 'acknowledged'),
    ),
  });
}
