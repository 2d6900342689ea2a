/**
 * Prevents tests from contacting other hosts when they run a suggested `malachi metadata` command.
 *
 * @throws Error if a URL is not a loopback address with a port.
 */
export function requireOwnServer(args: readonly string[]): void {
  if (!contactsNode(args)) return;
  const urls = args.filter((word) => word.includes('://'));
  const others = urls.filter(
    (url) => !/^(--url=)?https?:\/\/([^/]*@)?(127\.0\.0\.1|localhost):\d+/.test(url),
  );
  if (others.length > 0) throw new Error(`no server of this test: ${others.join(', ')}`);
}

/** Whether the command may contact a node. */
export function contactsNode([name]: readonly string[]): boolean {
  return name === 'metadata';
}
