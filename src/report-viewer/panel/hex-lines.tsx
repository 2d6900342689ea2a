import type { JSX } from 'preact';
import type { HexView } from '../data/model.js';

const LINE_BYTES = 16;
/** Stands for a byte that may be part of a key or a value. */
const HIDDEN = '··';

/** Bytes around a damage, those from its start on marked. */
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
  const isMasked = bytes.includes(HIDDEN);
  return (
    <>
      <pre class="hex" tabIndex={0} role="group" aria-label="Bytes at the damage">
        {lines.map((at) => {
          const line = bytes.slice(at, at + LINE_BYTES);
          const sound = Math.max(0, Math.min(line.length, position - hex.start - at));
          return (
            <div key={at}>
              <span class="address">{(hex.start + at).toString(16).padStart(8, '0')}</span>
              {'  '}
              {line.slice(0, sound).join(' ')}
              {sound > 0 && sound < line.length && ' '}
              <mark>{line.slice(sound).join(' ')}</mark>
              {!isMasked &&
                `${'   '.repeat(LINE_BYTES - line.length)}  ${line.map(printable).join('')}`}
            </div>
          );
        })}
      </pre>
      {isMasked && (
        <p class="hint">
          Marked from the start of the damage. Bytes that may be keys or values (<code>··</code>)
          are not in this file; <code>malachi report --with-records</code> puts them in.
        </p>
      )}
    </>
  );
}

function printable(hex: string): string {
  const byte = Number.parseInt(hex, 16);
  return byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.';
}
