import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { diagnose } from '../../../src/operations/diagnose/diagnose.js';
import type { DiagnoseRequest } from '../../../src/operations/diagnose/survey.js';
import { inProcessRunner } from '../../../src/operations/work/jobs.js';
import type { SegmentDiagnosis } from '../../../src/policy/diagnosis/diagnose-segment.js';
import { DEFAULT_RANGE_RULE } from '../../../src/policy/holdings/held-range.js';
import { joined } from '../../../src/policy/holdings/stretches.js';
import { makeAilingCluster } from '../../helpers/clusters/ailing-cluster.js';
import { writeRecords } from '../../helpers/clusters/inventories.js';
import { withoutProcesses } from '../../helpers/disk/quiet-disk.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { randomFrom } from '../../helpers/records/random.js';

const CLUSTERS = Number(process.env['DIAGNOSE_CLUSTERS'] ?? 60);
const FIRST = Number(process.env['DIAGNOSE_FIRST'] ?? 1);

/** A missing copy of a sealed segment is not carried from host to host: its node fetches it. */
const alike = (word: string): string => (word === 'backfill' ? 'repair' : word);
const byNode = ({ copies }: SegmentDiagnosis, key: 'state' | 'need') =>
  Object.fromEntries(copies.map((copy) => [copy.node, alike(copy[key])]));
const verdictOf = (segment: SegmentDiagnosis) => [segment.verdict, byNode(segment, 'state')];
const needsOf = (segment: SegmentDiagnosis) => [joined(segment.lost), byNode(segment, 'need')];

test(
  'inventories tell what log roots tell, or that it is not known from them',
  { timeout: 1000 * CLUSTERS },
  async () => {
    let known = 0;
    for (let seed = FIRST; seed < FIRST + CLUSTERS; seed++) {
      const { directory, roots } = makeAilingCluster(randomFrom(seed), tempDirectory());
      const rule = { ...DEFAULT_RANGE_RULE, ...(seed % 2 === 0 && { rangeRecords: 1 }) };
      const inventories = [await writeRecords(join(directory, 'inventory.json'), [...roots], rule)];
      const ask = async (given: Pick<DiagnoseRequest, 'nodes' | 'inventories'>) => {
        const request = {
          ...given,
          metadata: [join(directory, 'metadata.json')],
          ignoreFormat: false,
        };
        const { segments } = await diagnose(
          withoutProcesses(nodeDisk),
          request,
          inProcessRunner(nodeDisk),
        );
        return new Map(segments.map((segment) => [segment.segment, segment]));
      };
      const here = await ask({ nodes: [...roots].map(([node, root]) => ({ node, root })) });
      const apart = await ask({ nodes: [], inventories });
      expect(new Set(apart.keys()), `seed ${seed}`).toEqual(new Set(here.keys()));
      for (const [name, far] of apart) {
        const near = here.get(name) as SegmentDiagnosis;
        expect.soft(verdictOf(far), `seed ${seed}, ${name}`).toEqual(verdictOf(near));
        if (far.notKnown.length + far.unsure.length > 0) continue;
        known++;
        expect
          .soft(needsOf(far), `seed ${seed}, ${name} ${near.control?.state}`)
          .toEqual(needsOf(near));
      }
    }
    expect(known).toBeGreaterThan(CLUSTERS / 2);
  },
);
