import { readFileSync, rmSync, symlinkSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Outage } from '../helpers/advice/unpacked-outage.js';
import { readReport } from '../helpers/cli/report-file.js';

/** n1 and n2 have 13 copies each. n3 has 15, of which 11 have expired and 3 need attention. */
function outageWithLeftovers(): Outage {
  return new Outage('306-1', true, '.');
}

function reportOf(outage: Outage, targets: string) {
  const json = outage.run(`malachi report ${targets} --out report.html`);
  const { overview, rows } = readReport(readFileSync(outage.path('report.html'), 'utf8'));
  return { json, rows, counts: overview.nodes.map(({ copies, unsound }) => [copies, unsound]) };
}

test('the page shows a leftover only on the node that has it, while JSON lists every node', () => {
  const { json, rows, counts } = reportOf(outageWithLeftovers(), 'v');
  expect(counts).toEqual([
    [13, 0],
    [13, 0],
    [15, 3],
  ]);
  expect(rows.find(({ name }) => name === 'orders-r0-s0')?.copies).toMatchObject([{ node: 2 }]);
  expect(json.summary).toMatchObject({ segments: 24, healthy: 21 });
  expect(json).toHaveProperty('segments.6.copies.0', {
    node: 'malachi@n1',
    state: 'good',
    records: null,
    bytes: null,
  });
});

test('counts an unreadable copy, but not a missing copy or those of a node that was not given', () => {
  const outage = outageWithLeftovers();
  rmSync(outage.path('v/n1/log/bills-r0-s2'), { recursive: true });
  const log = outage.path('v/n2/log/bills-r1-s0/00000000000000000000.log');
  rmSync(log);
  symlinkSync(log, log);
  expect(reportOf(outage, 'v/n1 v/n2').counts).toEqual([
    [12, 1],
    [13, 1],
    [0, 4],
  ]);
});
