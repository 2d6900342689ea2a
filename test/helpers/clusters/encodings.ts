const swapped = (bytes: Buffer): Buffer => bytes.swap16();
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

/** Text encodings produced by common editors and shells. */
export const encodings = {
  'UTF-8 with a mark': (text: string) => Buffer.from(`\ufeff${text}`),
  'UTF-16, as PowerShell writes it': (text: string) => utf16(`\ufeff${text}`),
  'UTF-16 the other way round': (text: string) => swapped(utf16(`\ufeff${text}`)),
  'UTF-16 without a mark': utf16,
  'UTF-16 the other way round without a mark': (text: string) => swapped(utf16(text)),
  'lines that end as on Windows': (text: string) =>
    Buffer.from(`${text.replaceAll('\n', '\r\n')}\r\n`),
  'zeros behind it': (text: string) => Buffer.from(`${text}\n\0\0\0`),
} as const;
