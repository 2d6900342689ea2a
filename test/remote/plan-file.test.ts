import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { recordAppliedPlaces } from '../../src/operations/plan/applied-file.js';
import type { BlockWriter } from '../../src/operations/plan/block-file.js';
import type { DiscardedRecords } from '../../src/operations/plan/discarded-records.js';
import {
  checkPlanPlace,
  readPlanFile,
  writePlanFile,
} from '../../src/operations/plan/plan-file.js';
import { appliedFileOf } from '../../src/policy/commands/plan-defaults.js';
import { forEachCrash } from '../helpers/disk/crashes.js';
import { MANY_SEEDS } from '../helpers/disk/reorderings.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { hostsOf } from '../helpers/remote/memory-hosts.js';
import { outage } from '../helpers/remote/outage.js';

const COMPANIONS = ['.blocks', '.discarded'];

test('reads the times of a plan exactly, however the file is laid out', async () => {
  const hosts = hostsOf(outage());
  const { plan } = await hosts.plan();
  const text = readFileSync(hosts.planPath, 'utf8');
  expect(text).toMatch(/"changed_at": \d{19},?\n/);

  for (const layout of [text, text.replaceAll('\n', '\r\n'), text.replaceAll('\n', '')]) {
    writeFileSync(hosts.planPath, layout);
    expect(readPlanFile(nodeDisk, hosts.planPath).nodes).toEqual(plan?.nodes);
  }
});

test('a power loss separates no plan from its files when a plan replaces an applied one', async () => {
  const hosts = hostsOf(outage());
  const { plan: old } = await hosts.plan();
  if (!old) throw new Error('no plan was written');
  const oldText = readFileSync(hosts.planPath, 'utf8');
  const draft = { ...old, id: '0123456789abcdef', discardedRecords: 1n };
  forEachCrash({
    prepare: () => {
      const root = tempDirectory();
      const path = join(root, 'plan.json');
      writeFileSync(path, oldText);
      for (const suffix of COMPANIONS) {
        writeFileSync(path + suffix, 'old');
        writeFileSync(join(root, `scratch${suffix}`), 'new');
      }
      const place = { node: 'malachi@n1', via: [], root: '/data', quarantine: '/quarantine' };
      recordAppliedPlaces(nodeDisk, { path, id: old.id }, 'apply', [place]);
      return { root, path, kept: join(root, `plan.${old.id}.json`) };
    },
    root: ({ root }) => root,
    seeds: MANY_SEEDS,
    work: (disk, { root, path }) => {
      const scratch = join(root, 'scratch');
      const outputs = {
        blocks: { path: `${scratch}.blocks`, finish: () => true } as BlockWriter,
        discarded: {
          path: `${scratch}.discarded`,
          finish: (): void => undefined,
        } as DiscardedRecords,
      };
      const place = checkPlanPlace(nodeDisk, path, []);
      writePlanFile({ disk, note: () => undefined }, place, draft, outputs, scratch);
    },
    check: ({ path, kept }, where) => {
      const read = (file: string) => (existsSync(file) ? readFileSync(file, 'utf8') : null);
      const companionsOf = (plan: string) => COMPANIONS.map((suffix) => read(plan + suffix));
      // Without this record, the next plan would overwrite the old one.
      if (read(path) === oldText) return expect(read(appliedFileOf(path)), where).not.toBeNull();
      expect([read(kept), ...companionsOf(kept)], where).toEqual([oldText, 'old', 'old']);
      if (existsSync(path)) expect(companionsOf(path), where).toEqual(['new', 'new']);
    },
  });
});
