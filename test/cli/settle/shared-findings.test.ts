import { describe, expect, test } from 'vitest';
import { unpackOutage } from '../../helpers/advice/real-outages.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { frames } from '../../helpers/gate/metadata.js';
import { logPath, METADATA, Site } from '../../helpers/gate/site.js';

const SEALED = { seq: 0, start: 0, length: 10 };

function finishedFailover(hasRaft: boolean): Site {
  const site = new Site([]);
  unpackOutage('300-1', site.cwd, hasRaft);
  return site;
}

describe.each(['plan-overrun', 'settle'])('%s', (command) => {
  test('does not report a failover that the Raft state shows as finished', () => {
    const { stdout } = finishedFailover(true).run(`${command} v --metadata old.json --json`);
    expect(JSON.parse(stdout)).not.toHaveProperty('fenced_followers');
  });

  test('without Raft state, advises a newer snapshot before a stop', () => {
    const site = finishedFailover(false);
    const { stdout } = site.run(`${command} v --metadata old.json`);
    expect(/newer\ssnapshot|stop/.exec(stdout)?.[0]).toMatch(/^newer/);
    site.move('current.json', 'metadata.json');
    expect(site.run(String(/malachi (.*)\n$/.exec(stdout)?.[1])).status).toBe(0);
  });

  test('warns if every replica exceeds a seal, even in a batch of one copy', () => {
    const site = new Site();
    site.writeMetadata([SEALED]);
    for (const host of site.hosts) site.write(logPath(host, SEALED), frames(0, 12));
    for (const targets of ['v', site.remoteTargets]) {
      const line = `${command} ${targets} ${METADATA} --batch-size 1`;
      expect(site.run(line).stdout).toContain('WARNING: every replica of orders-r0-s0');
      const { stdout } = site.run(`${line} --json`);
      expect(schemaViolations(stdout)).toEqual([]);
      expect(JSON.parse(stdout)).toMatchObject({
        exceeded_seals: ['orders-r0-s0'],
        is_last: false,
      });
    }
  });
});
