const ADDRESS = /^\d+(\.\d+){3}$|:/;

const SSH_URL = /^ssh:\/\/(?:.*@)?\[?(.+?)\]?(?::\d+)?$/;

/** Any other name is a label that the operator chose, because every Erlang node name has an `@`. */
export function isFullNodeName(name: string): boolean {
  return name.includes('@');
}

/** Reduces `malachi@n1.example.org`, `root@n1` and `ssh://n1:2222` to `n1`. An IP address stays whole. */
export function shortName(name: string): string {
  const host = SSH_URL.exec(name)?.[1] ?? name.slice(name.lastIndexOf('@') + 1);
  return ADDRESS.test(host) ? host : host.replace(/\..*/s, '');
}

/** The nodes that a directory or a host may be named after, from the closest kind of match to the loosest. */
export function namesakes(label: string, nodes: readonly string[]): string[][] {
  // Kubernetes names a claim `data-<pod>`.
  const hosts = [label, label.replace(/^data-/, '')].map(shortName);
  return [
    nodes.filter((node) => node === label || node.endsWith(`@${label}`)),
    nodes.filter((node) => hosts.includes(shortName(node))),
    nodes.filter((node) => node.startsWith(`${shortName(label)}@`)),
  ];
}
