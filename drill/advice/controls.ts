/* Connects the operator to a real cluster and the built `malachi`, and keeps a transcript. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Scene } from '../incidents/scene.ts';
import type { CommandResult, Controls } from './follow.ts';

/** `drill/bin` has an `ssh` that reaches no host. */
const PATH = [
  join(import.meta.dirname, '..', 'bin'),
  join(import.meta.dirname, '..', '..', 'bin'),
  process.env['PATH'],
].join(':');

export function controlsOf({ cluster, client }: Scene, transcript: string): Controls {
  const note = (line: string) => appendFileSync(transcript, `${line}\n`);
  return {
    members: cluster.members,
    async run(command) {
      const result = await shell(command, cluster.directory);
      note(`$ ${command}\n${result.stderr}${result.stdout}(exit ${result.status})`);
      return result;
    },
    stop(nodes) {
      note(`# stop ${nodes.join(' ')}`);
      return cluster.stop(nodes);
    },
    start(nodes, settings) {
      note(`# start ${nodes.join(' ')} with ${JSON.stringify(settings)}`);
      cluster.start(nodes, settings);
    },
    awaitReady: (nodes) => cluster.awaitReady(nodes),
    rewind({ group, topic, end }) {
      note(`# commit offset ${end} of ${topic} for ${group}`);
      // A client cannot name an offset. Nothing has been written yet, so the offset is the topic's end.
      return client.commitEnd(topic, group);
    },
  };
}

async function shell(command: string, cwd: string): Promise<CommandResult> {
  const env = { PATH, NO_COLOR: '1' };
  const child = spawn('sh', ['-c', command], { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] });
  const [stdout, stderr] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'close'),
  ]);
  return { status: child.exitCode ?? 128, stdout, stderr };
}
