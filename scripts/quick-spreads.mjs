/**
 * A step of the bundler that writes `{ ...a, b }` as `{ ...null, ...a, b }`, which means the same. Node 20 clones an object that
 * is spread first, and then takes microseconds for each key that is added to the clone: over many small segments that is
 * a quarter of a command's time. It comes after the minifier, which would undo it.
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

/** Where the spreads start that stand first, and not alone, in an object. */
function firstSpreads(node, positions = []) {
  if (node === null || typeof node !== 'object') return positions;
  const [first, second] = node.type === 'ObjectExpression' ? node.properties : [];
  if (second && first.type === 'SpreadElement') positions.push(first.start);
  for (const child of Object.values(node)) firstSpreads(child, positions);
  return positions;
}
