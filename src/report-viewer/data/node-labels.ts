/** Names up to this length are shown in full. */
const SHORT_LENGTH = 12;

/** Splits a node name into its parts and separators. An IPv4 address is one part. */
const TOKENS = /\d+(?:\.\d+){3}|[^@.]+|[@.]/gu;

/**
 * Shortens long node names to the parts that distinguish them, which can be anywhere in the name:
 * `malachi@malachi-0.prod.svc` becomes `malachi-0`. Different names get different labels.
 */
export function nodeLabels(nodes: readonly { readonly name: string }[]): string[] {
  const names = nodes.map(({ name }) => name);
  if (names.every((name) => name.length <= SHORT_LENGTH)) return names;
  const tokenized = names.map((name): string[] => name.match(TOKENS) ?? []);
  const isCommon = (token: string): boolean =>
    tokenized.filter((tokens) => tokens.includes(token)).length > names.length / 2;
  const labels = tokenized.map((tokens) => {
    const first = tokens.findIndex((token) => !isCommon(token));
    const last = tokens.findLastIndex((token) => !isCommon(token));
    return (first < 0 ? tokens : tokens.slice(first, last + 1)).join('');
  });
  return new Set(labels).size === names.length ? labels : names;
}
