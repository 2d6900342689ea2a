import { expect, test } from 'vitest';
import { pageFile } from '../../src/output/html/page-file.js';
import { makeReport } from '../helpers/clusters/report-data.js';

test('includes the licences of bundled dependencies', () => {
  const { overview, blocks } = makeReport({ segments: 1, nodes: 1, findingEvery: 1 });
  const text = [...pageFile(overview, blocks)].join('');
  expect(text).toMatch(/<script>\/\*!.*## preact - .*Permission is hereby granted.*\*\//su);
});
