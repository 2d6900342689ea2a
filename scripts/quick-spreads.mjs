/**
 * A bundler plugin that rewrites `{ ...a, b }` to the equivalent `{ ...null, ...a, b }`. Node 20
 * clones the object in a leading spread, and each key added to that clone takes microseconds. With
 * many small segments, this costs a quarter of the run time. The plugin must run after the
 * minifier, which would undo the rewrite.
 */
export const quickSpreads = {
  name: 'quick-spreads',
  generateBundle(_, bundle) {
    for (const chunk of Object.values(bundle)) {
      if (chunk.type !== 'chunk') continue;
      const { code } = chunk;
      const cuts = [0, ...firstSpreads(this.parse(code)).sort((a, b) => a - b)];
      chunk.code = cuts.map((cut, at) => code.slice(cut, cuts[at + 1])).join('...null,');
    }
  },
};

/** Finds the positions of leading spreads in object literals that have further properties. */
function firstSpreads(node, positions = []) {
  if (node === null || typeof node !== 'object') return positions;
  const [first, second] = node.type === 'ObjectExpression' ? node.properties : [];
  if (second && first.type === 'SpreadElement') positions.push(first.start);
  for (const child of Object.values(node)) firstSpreads(child, positions);
  return positions;
}
