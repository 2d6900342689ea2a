import { expect, test } from 'vitest';
import { pageFile } from '../../src/output/html/page-file.js';
import { makeReport } from '../helpers/clusters/report-data.js';

const REST = '2026-05-01 03:12:09 UTC · 1 of 10 segments need attention · malachi report';

test.each([
  ['demo', `demo · ${REST}`],
  [null, REST],
  ['</title>&\u202e', `&lt;/title>&amp;\\u202e · ${REST}`],
])('titles the report of cluster %j with its name, time and verdict', (cluster, title) => {
  const { overview, blocks } = makeReport({ segments: 10, nodes: 3, findingEvery: 10 });
  const [head] = pageFile({ ...overview, cluster }, blocks);
  expect(head).toContain(`<title>${title}</title>`);
});
