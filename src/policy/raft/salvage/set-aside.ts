/* The way on from a refused salvage: move the copies that cannot be listed out of the log directories, and salvage the rest. */
import { join } from 'node:path';
import { count } from '../../../basics/counting.js';
import type { NextCommand } from '../../../basics/next-command.js';
import { parseSegmentName } from '../../../format/layout/names.js';
import type { Candidate } from '../../commands/candidate.js';
import type { Command } from '../../commands/command-call.js';
import { rank } from '../../advice/next/candidates.js';
import { BACKUP_DIRECTORY, SET_ASIDE, copyAsideCommands } from '../../advice/steps/backups.js';
import { topicOf, topicPart, type Obstacle } from './refusal.js';

export interface SetAsideFacts {
  readonly volumes: readonly {
    readonly node: string;
    readonly root: string;
    readonly segments: readonly string[];
  }[];
  /** The command that was refused. */
  readonly salvage: Command;
  /** Makes the destination unique. */
  readonly run: string;
  readonly onHost: (node: string, command: Command) => Command;
}

/** Offers the smaller loss first: one segment, and then its whole topic. The ranges that fit a later topic of the same name stay. */
export function setAsideCommands(obstacle: Obstacle, facts: SetAsideFacts): NextCommand[] {
  const topic = topicOf(obstacle);
  const stored = [...new Set(facts.volumes.flatMap(({ segments }) => segments))];
  const single = stored.filter((name) => 'segment' in obstacle && name === obstacle.segment);
  const end = 'topic' in obstacle ? obstacle.laterFrom : undefined;
  const all = stored.filter((name) => {
    const id = parseSegmentName(name);
    return id?.topic === topic && id.range < (end ?? Infinity);
  });
  const candidates = single.map((name) => moving(name, new Set(single), facts));
  if (topic !== null && all.length > 0)
    candidates.push(
      moving(`${topicPart(topic, end)} (${count(all.length, 'segment')})`, new Set(all), facts),
    );
  return rank(candidates, null);
}

function moving(
  subject: string,
  moved: ReadonlySet<string>,
  { volumes, salvage, run, onHost }: SetAsideFacts,
): Candidate {
  const moves = volumes.flatMap(({ node, root, segments }) => {
    const copies = segments
      .filter((name) => moved.has(name))
      .map((name) => ({ copy: { node, directory: join(root, name) } }));
    const commands = copyAsideCommands(
      copies,
      { outside: join(root, '..'), run: join(SET_ASIDE, run) },
      'move',
    );
    return commands.map((command) => onHost(node, command));
  });
  return {
    commands: [...moves, salvage],
    dataLoss: true,
    reason:
      `Set ${subject} aside, and salvage the rest. The cluster will not serve these records. ` +
      `They stay in ${join(BACKUP_DIRECTORY, SET_ASIDE, run)} on each volume, where malachi dump can export them.`,
  };
}
