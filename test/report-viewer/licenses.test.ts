import { expect, test } from 'vitest';
import { pageFile } from '../../src/output/html/page-file.js';
import { makeReport } from '../helpers/clusters/report-data.js';

test('the page carries the licences of what is bundled into it', () => {
  const { overview, blocks } = makeReport({ segments: 1, nodes: 1, findingEvery: 1 });
  const text = [...pageFile(overview, blocks)].join('');
  expect(text).toMatch(/<script>\/\*!.*## preact - .*Permission is hereby granted.*\*\//su);
});
