/* After a complete expiry, a live s0 can be followed by s5. */
import { expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import {
  MOMENTS,
  renumberedRange,
  type Moment,
  type RenumberedRange,
} from '../../helpers/raft/renumbered-range.js';
import { VOLUMES } from '../../helpers/raft/volumes.js';
import { select } from '../../helpers/selection.js';

const SOURCES = [null, ...MOMENTS];
const SITUATIONS = [3, 25].flatMap((resumesAt) =>
  [['n1'], VOLUMES].flatMap((volumes) =>
    SOURCES.flatMap((raft) => SOURCES.map((snapshot) => ({ resumesAt, volumes, raft, snapshot }))),
  ),
);
const USUAL_RAFT: readonly (Moment | null)[] = [null, 'after the expiry'];

function isUsual({ resumesAt, volumes, raft, snapshot }: RenumberedRange): boolean {
  const hasUsualSnapshot = snapshot === (volumes.length === 1 ? 'now' : null);
  return USUAL_RAFT.includes(raft) && hasUsualSnapshot && (resumesAt === 3 || raft === null);
}

test.each(select(SITUATIONS, isUsual))(
  'keeps s0 on $volumes, with s5 at $resumesAt, Raft state from $raft and a snapshot from $snapshot',
  (situation) => {
    const { cwd, readLogs } = renumberedRange(situation);
    const before = readLogs();
    const run = (line: string): number => {
      const { status, stdout } = malachi(line.split(' '), { cwd });
      expect(stdout.replace(/\s+/g, ' '), line).not.toMatch(
        /mv [^"]*orders-r0-s0|out of every log directory/,
      );
      return status;
    };
    const diagnose = `diagnose v${situation.snapshot ? ' --metadata saved.json' : ''}`;

    run(`${diagnose} --json`);
    expect(run(`${diagnose} --plan-out plan.json --salvage-raft`)).toBeLessThan(2);
    run('apply plan.json v --apply --yes');

    // Nothing shows that offsets 3 to 24 were never used.
    expect(run('diagnose v --json')).toBe(situation.resumesAt === 3 ? 0 : 1);
    expect(readLogs()).toEqual(before);
  },
);
