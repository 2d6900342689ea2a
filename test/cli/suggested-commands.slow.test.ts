import { cpSync, existsSync, mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi } from '../helpers/cli/cli.js';
import { runCommandLine, suggestedCommands } from '../helpers/cli/shell.js';
import { encodeIndex, framesOf, writeLog } from '../helpers/clusters/log-files.js';
import { jsonText, sealedJson, topicJson } from '../helpers/clusters/snapshots.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { readTree } from '../helpers/disk/tree.js';
import { golden, LOG } from '../helpers/operations/inspecting.js';

/** Includes names that break a command unless they are quoted correctly. */
const NAMES = ['plain', '-rf', "o'neil & $(touch hit)\n\u202etxt"];

describe.each(NAMES)('in a directory named %j', (name) => {
  const inNode = (copy: string) => {
    const cwd = tempDirectory();
    cpSync(golden(copy), join(cwd, name, 'events-r0-s1'), { recursive: true });
    return cwd;
  };
  const run = (cwd: string, args: readonly string[]): string[] => {
    const { stdout, stderr } = malachi(args, { cwd });
    return suggestedCommands(stdout + stderr);
  };
  const only = (lines: readonly string[]): string => {
    expect(lines).toHaveLength(1);
    return lines[0] ?? '';
  };

  test('recover suggests working apply and undo commands', () => {
    const cwd = inNode('torn-payload');
    const before = readTree(join(cwd, name));
    for (const args of [
      ['recover', '--quarantine', `${name}-kept`, '--', name],
      ['recover', `--quarantine=${name}-kept`, '-n', `./${name}`],
    ]) {
      const applied = runCommandLine(only(run(cwd, args)), cwd);
      expect([applied.status, applied.stderr]).toEqual([0, '']);
      expect(readTree(join(cwd, name))).not.toEqual(before);
      const [undo = '', ...next] = suggestedCommands(applied.stdout);
      expect(only(next)).toMatch(/^malachi diagnose /);
      expect(runCommandLine(undo, cwd).status).toBe(0);
      expect(readTree(join(cwd, name))).toEqual(before);
    }
    expect(existsSync(join(cwd, 'hit'))).toBe(false);
  });

  test('plan-overrun and settle suggest working apply, verify and undo commands', () => {
    const cwd = tempDirectory();
    const bytes = framesOf(0, 5);
    writeLog(join(cwd, name, 'events-r0-s1'), 0, bytes);
    writeLog(join(cwd, 'peer', 'events-r0-s1'), 0, framesOf(0, 3));
    const before = readTree(join(cwd, name));
    const sealed = sealedJson(1, {
      byte_size: framesOf(0, 3).length,
      primary: 'n1',
      replica_set: ['n1', 'n2'],
    });
    const metadata = jsonText({ topics: [topicJson('events', [sealed])] });
    writeFileSync(join(cwd, `${name}.json`), metadata);
    const inputs = ['--metadata', `${name}.json`, '--node', `n1=${name}`, '--node', 'n2=peer'];
    const settling = only(run(cwd, ['plan-overrun', ...inputs]));
    const planned = runCommandLine(settling, cwd);
    expect([planned.status, planned.stderr]).toEqual([1, '']);
    const applied = runCommandLine(only(suggestedCommands(planned.stdout)), cwd);
    expect([applied.status, applied.stderr]).toEqual([0, '']);
    const [undo = '', check = ''] = suggestedCommands(applied.stdout);
    expect(runCommandLine(check, cwd).status).toBe(0);
    expect(runCommandLine(undo, cwd).status).toBe(0);
    expect(readTree(join(cwd, name))).toEqual(before);
  });

  test('inspect and dump suggest a working salvage command', () => {
    const cwd = inNode('rot-middle-frame');
    const path = join(name, 'events-r0-s1', LOG);
    for (const args of [
      ['inspect', '--', path],
      ['dump', '--', path],
    ]) {
      const salvaged = runCommandLine(only(run(cwd, args)), cwd);
      expect(salvaged.stderr).not.toMatch(/unknown|expected/);
      expect(salvaged.status).toBe(1);
      renameSync(join(cwd, 'rescued'), join(cwd, `rescued by ${args[0] ?? ''}`));
    }
  });

  test.each([
    ['.', 'plan.json'],
    ['events-r0-s1', 'rescued'],
  ])('the next step from %s writes %s outside the log directory', (at, output) => {
    const place = inNode('rot-middle-frame');
    const cwd = join(place, name, at);
    // Without Raft state, the plan would need a snapshot.
    mkdirSync(join(place, 'ra/malachi@n1'), { recursive: true });
    const before = readTree(join(place, name));
    expect(runCommandLine(only(run(cwd, ['inspect', '.'])), cwd).status).toBe(1);
    expect(readdirSync(place)).toContain(output);
    expect(readTree(join(place, name))).toEqual(before);
  });

  test('the commands suggested by inspect and reindex rebuild a bad index', () => {
    const cwd = tempDirectory();
    const copy = join(name, 'events-r0-s1');
    writeLog(join(cwd, copy), 0, framesOf(0, 3));
    writeFileSync(
      join(cwd, copy, LOG.replace('.log', '.idx')),
      encodeIndex([{ offset: 7n, position: 1n }]),
    );
    const dry = runCommandLine(only(run(cwd, ['inspect', '--', join(copy, LOG)])), cwd);
    const applied = runCommandLine(only(suggestedCommands(dry.stdout)), cwd);
    expect([applied.status, applied.stderr]).toEqual([0, '']);
    expect(malachi(['inspect', '--', copy], { cwd }).status).toBe(0);
  });

  test('salvage suggests a command that renames its output to the base offset', () => {
    const cwd = tempDirectory();
    mkdirSync(join(cwd, 'in'));
    writeFileSync(join(cwd, 'in', 'x.log'), framesOf(7, 9));
    const line = only(run(cwd, ['salvage', 'in/x.log', `--out=${name}`]));
    expect(runCommandLine(line, cwd).status).toBe(0);
    expect(existsSync(join(cwd, '00000000000000000007.log'))).toBe(true);
  });
});
