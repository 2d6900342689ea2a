import type { JSX } from 'preact';
import type { HexView } from '../data/file-model.js';

const LINE_BYTES = 16;
/** Replaces a byte that may belong to a record key or value. */
const REDACTED = '··';

/** A hex dump, highlighted from `position`, where the corruption starts. */
export function HexLines({
  hex,
  position,
}: {
  readonly hex: HexView;
  readonly position: number;
}): JSX.Element {
  const bytes: readonly string[] = hex.bytes.match(/../gu) ?? [];
  const lines = Array.from(
    { length: Math.ceil(bytes.length / LINE_BYTES) },
    (_, n) => n * LINE_BYTES,
  );
  const isMasked = bytes.includes(REDACTED);
  return (
    <>
      <pre class="hex" tabIndex={0} role="group" aria-label="Bytes around the corruption">
        {lines.map((at) => {
          const line = bytes.slice(at, at + LINE_BYTES);
          const intactBytes = Math.max(0, Math.min(line.length, position - hex.start - at));
          return (
            <div key={at}>
              <span class="address">{(hex.start + at).toString(16).padStart(8, '0')}</span>
              {'  '}
              {line.slice(0, intactBytes).join(' ')}
              {intactBytes > 0 && intactBytes < line.length && ' '}
              <mark>{line.slice(intactBytes).join(' ')}</mark>
              {!isMasked &&
                `${'   '.repeat(LINE_BYTES - line.length)}  ${line.map(printable).join('')}`}
            </div>
          );
        })}
      </pre>
      {isMasked && (
        <p class="hint">
          The highlight starts at the corruption. Bytes that may belong to keys or values are
          redacted (<code>··</code>). Run <code>malachi report --with-records</code> to include
          them.
        </p>
      )}
    </>
  );
}

function printable(hex: string): string {
  const byte = Number.parseInt(hex, 16);
  return byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.';
}
