import { expect, test } from 'vitest';
import { printedRun } from '../../helpers/gate/backups.js';
import { frames, type Segment } from '../../helpers/gate/metadata.js';
import { logPath, METADATA, outputOf, QUARANTINE, Site } from '../../helpers/gate/site.js';

test('undoes the runs of two quarantines that have backups of one log directory', () => {
  const site = new Site();
  const segments = Array.from({ length: 12 }, (_, seq) => ({ seq, start: seq * 5, length: 5 }));
  const overrunOf = ({ start }: Segment) => frames(start, start + 8);
  for (const one of segments) {
    for (const host of site.hosts) site.write(logPath(host, one), frames(one.start, one.start + 5));
  }
  site.writeMetadata(segments);
  site.writeRaft(segments);
  const runs = [QUARANTINE, `v/n1/${QUARANTINE}`].map((quarantine, half) => {
    for (const one of segments.filter(({ seq }) => seq % 2 === half)) {
      site.write(logPath('n1', one), overrunOf(one));
    }
    const settled = site.run(
      `settle v ${METADATA} --quarantine ${quarantine} --apply --yes --json`,
    );
    return `--run ${printedRun(settled.stdout)?.id}`;
  });

  const restored = site.run(`restore v ${runs.join(' ')} --apply`);

  expect(restored.status, outputOf(restored)).toBe(0);
  expect(segments.map((one) => site.read(logPath('n1', one)))).toEqual(segments.map(overrunOf));
});
