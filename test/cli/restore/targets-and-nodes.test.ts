import { expect, test } from 'vitest';
import { frames } from '../../helpers/gate/metadata.js';
import { logPath, METADATA, Site } from '../../helpers/gate/site.js';

const SEALED = { seq: 0, start: 0, length: 10 };

test.each([[['n2', 'n3']], [['n3']]])(
  'the undo restores %j if n1 and n2 are remote targets and n3 is given with --node',
  (overrun) => {
    const site = new Site();
    site.writeMetadata([SEALED]);
    for (const host of site.hosts)
      site.write(logPath(host, SEALED), frames(0, overrun.includes(host) ? 12 : 10));
    const logs = () => site.hosts.map((host) => site.read(logPath(host, SEALED)));
    const before = logs();
    const nodes = `n1:${site.at('v/n1')} n2:${site.at('v/n2')} --node malachi@n3=v/n3/log`;
    const { stdout } = site.run(
      `settle ${nodes} ${METADATA} --trust-metadata orders-r0-s0 --apply --yes --json`,
    );
    expect(logs()).toEqual(site.hosts.map(() => frames(0, 10)));

    const { undo } = (JSON.parse(stdout) as { run: { undo: string[] } }).run;
    const { status, stderr } = site.run(`${undo.slice(1).join(' ')} --yes`);
    expect(status, stderr).toBe(0);
    expect(logs()).toEqual(before);
  },
);
