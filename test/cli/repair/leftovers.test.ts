import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { SEGMENT, writeCopy, writeSealed } from '../../helpers/clusters/repair-files.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

/**
 * Creates two intact copies. The first has a temporary file from an interrupted repair, as if the
 * node had backfilled the copy afterwards.
 */
function clusterWithLeftover() {
  const place = tempDirectory();
  for (const node of ['n1', 'n2']) writeCopy(join(place, node), [{ from: 0, to: 5 }]);
  const leftover = join(place, 'n1', SEGMENT, '00000000000000000000.log.malachi-new');
  writeFileSync(leftover, 'half a file');
  mkdirSync(join(place, 'kept'));
  const nodes = ['n1', 'n2'].flatMap((node) => ['--node', `malachi@${node}=${join(place, node)}`]);
  const metadata = ['--metadata', writeSealed(place, 0, 5)];
  return { place, leftover, cluster: [...nodes, ...metadata] };
}

test.each([['repair'], ['recover'], ['reindex']])(
  'malachi %s reports and removes the temporary file of an interrupted run',
  (command) => {
    const { place, leftover, cluster } = clusterWithLeftover();
    const quarantine = ['--quarantine', join(place, 'kept')];
    const args = {
      repair: [...cluster, ...quarantine],
      recover: [join(place, 'n1'), ...quarantine],
      reindex: [join(place, 'n1')],
    }[command];
    const run = (...more: string[]) => malachi([command, ...(args ?? []), ...more]);
    const planned = run('--json');
    expect(planned.status).toBe(1);
    expect(parseResult(planned.stdout)).toMatchObject({ errors: [{ code: 'ELEFTOVER' }] });
    expect(run().stdout).not.toContain('could not be');
    expect(existsSync(leftover)).toBe(true);
    expect(run('--apply').status).toBe(0);
    expect(existsSync(leftover)).toBe(false);
    expect(run()).toMatchObject({ status: 0, stderr: '' });
  },
);
