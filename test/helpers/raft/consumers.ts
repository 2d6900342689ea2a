import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { bin, malachi, parseResult } from '../cli/cli.js';
import { schemaViolations } from '../cli/schema.js';
import { runCommandLine } from '../cli/shell.js';
import { tempDirectory } from '../disk/temp.js';
import { readTree } from '../disk/tree.js';
import { command, map, tuple, type Value } from './encoder.js';
import { VOLUMES, range } from './volumes.js';

/** An offset commit in one range of the topic `orders`. */
export function commit(
  group: string,
  offset: Value,
  { seq = 0, source = 0, generation = null as Value | null } = {},
): Buffer {
  const offsets = map([range(seq), tuple(source, offset)]);
  return command(
    'commit_offset',
    group,
    'orders',
    offsets,
    ...(generation === null ? [] : [generation]),
  );
}

export interface ConsumerDiagnosis {
  readonly consumer_groups: readonly object[];
  readonly summary: { readonly lost_records: number };
  readonly steps: readonly {
    readonly kind: string;
    readonly what: string;
    readonly commands: readonly string[];
    readonly choices?: readonly { readonly commands: readonly string[] }[];
  }[];
}

/** Runs commands on the volumes n1, n2 and n3 in a directory. */
export function consumerCluster(cwd: string, nodeName: (volume: string) => string) {
  const at = (path: string) => join(cwd, path);
  const nodes = Object.fromEntries(VOLUMES.map((one) => [nodeName(one), at(`${one}/log`)]));
  const agent = { exec: [process.execPath], program: bin };
  const hosts = Object.fromEntries(Object.keys(nodes).map((node) => [node, agent]));
  mkdirSync(at('files'));
  writeFileSync(at('files/local.json'), JSON.stringify({ nodes }));
  writeFileSync(at('files/remote.json'), JSON.stringify({ nodes, hosts }));
  const run = (line: string, file = 'local') =>
    malachi([...line.split(' '), '--cluster', `files/${file}.json`], { cwd });
  const diagnosisOf = (line: string, file = 'local') => {
    const { status, stdout } = run(line.trim(), file);
    expect(schemaViolations(stdout)).toEqual([]);
    const result = parseResult<ConsumerDiagnosis>(stdout);
    return { status, kinds: result.steps.map(({ kind }) => kind), ...result };
  };
  /** Runs the printed commands that precede the next diagnosis, and accepts every loss. */
  const follow = ({ steps }: ConsumerDiagnosis): void => {
    const end = steps.findIndex(({ kind }) => kind === 'diagnose' || kind === 'start');
    for (const { kind, commands, choices = [] } of steps.slice(0, end))
      for (const line of [...commands, ...choices.flatMap((choice) => choice.commands)])
        expect(runCommandLine(line, cwd).status, line).toBe(kind === 'heal' ? 1 : 0);
  };
  return {
    at,
    run,
    diagnose: (options = '', file = 'local') => diagnosisOf(`diagnose --json ${options}`, file),
    explain: (segment: string, options = '') => diagnosisOf(`explain ${segment} --json ${options}`),
    follow,
    shell: (line: string) => runCommandLine(line, cwd),
    logs: () => VOLUMES.map((volume) => readTree(at(`${volume}/log`))),
    /** The distinct contents of one file across the volumes. */
    versionsOf: (path: string) =>
      new Set(VOLUMES.map((volume) => readFileSync(at(`${volume}/log/${path}`), 'hex'))),
  };
}

/** Unpacks the volumes of real nodes. */
export function realCluster(name: string) {
  const archive = new URL(`../../../fixtures/golden-raft/${name}/volumes.tar.gz`, import.meta.url);
  const cwd = tempDirectory();
  execFileSync('tar', ['-xzf', fileURLToPath(archive), '-C', cwd]);
  return consumerCluster(cwd, (volume) => `malachi@${volume}`);
}
