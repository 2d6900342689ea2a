const swapped = (bytes: Buffer): Buffer => bytes.swap16();
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

/** Text encodings produced by common editors and shells. */
export const encodings = {
  'UTF-8 with a BOM': (text: string) => Buffer.from(`\ufeff${text}`),
  'UTF-16, as PowerShell writes it': (text: string) => utf16(`\ufeff${text}`),
  'UTF-16BE': (text: string) => swapped(utf16(`\ufeff${text}`)),
  'CRLF line endings': (text: string) => Buffer.from(`${text.replaceAll('\n', '\r\n')}\r\n`),
  'trailing NUL bytes': (text: string) => Buffer.from(`${text}\n\0\0\0`),
} as const;
