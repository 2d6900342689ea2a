/* `NAME=DIR`: the value of `--node`, and the form in which a run records a node. Both parts can contain `=`. */

interface NodeValue {
  readonly node: string;
  readonly root: string;
}

/** A name has no slash, so it can only extend to a later `=` that `/`, `./` or `../` follows. */
const FORMS = [/^([^/]+)=(\.{0,2}\/.*)$/s, /^([^/=]+)=(.+)$/s];

/** Returns `null` if the text lacks a name or a directory. */
export function splitNodeValue(text: string): NodeValue | null {
  for (const form of FORMS) {
    const [, node, root] = form.exec(text) ?? [];
    if (node !== undefined && root !== undefined) return { node, root };
  }
  return null;
}

/** The reverse of `splitNodeValue`. A relative directory gets `./` if the value would be ambiguous. */
export function nodeValue({ node, root }: NodeValue): string {
  const plain = `${node}=${root}`;
  return splitNodeValue(plain)?.node === node ? plain : `${node}=./${root}`;
}

/** The directory in `NAME=DIR`. A path without a name is returned as it is. */
export function rootOfNodeValue(text: string): string {
  return splitNodeValue(text)?.root ?? text;
}

export function renameNodeValue(text: string, nameOf: (node: string) => string): string {
  const parts = splitNodeValue(text);
  return parts ? nodeValue({ ...parts, node: nameOf(parts.node) }) : text;
}
