/** Decodes the gzipped, base64-encoded JSON in an element. Returns `null` if there is none. */
export async function readBlock<T>(id: string): Promise<T | null> {
  const element = document.getElementById(id);
  if (element === null) return null;
  const stream = new Blob([bytesOf(element.textContent)])
    .stream()
    .pipeThrough(new DecompressionStream('gzip'));
  return (await new Response(stream).json()) as T;
}

function bytesOf(base64: string): Uint8Array<ArrayBuffer> {
  // Older browsers lack the native decoder, which is several times faster.
  const { fromBase64 } = Uint8Array as { fromBase64?: typeof bytesOf };
  if (fromBase64) return fromBase64(base64);
  const text = atob(base64);
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at);
  return bytes;
}
