import { Fragment, type JSX } from 'preact';
import type { HexView } from '../data/file-model.js';

/** With its text column, a line of this length fits the panel on a phone. */
const LINE_BYTES = 8;
/** Replaces a byte that may belong to a record key or value. */
const REDACTED = '··';

/** Consecutive bytes of a line that are either all corrupt or all not corrupt. */
interface ByteRun {
  readonly isCorrupt: boolean;
  readonly bytes: string[];
}

/** A hex dump in which the corrupt bytes are highlighted. */
export function HexLines({ hex }: { readonly hex: HexView }): JSX.Element {
  const bytes: readonly string[] = hex.bytes.match(/../gu) ?? [];
  const lines = Array.from(
    { length: Math.ceil(bytes.length / LINE_BYTES) },
    (_, n) => n * LINE_BYTES,
  );
  const isMasked = bytes.includes(REDACTED);
  return (
    <>
      <pre class="hex" tabIndex={0} role="group" aria-label="Bytes around the damage">
        {lines.map((at) => {
          const line = bytes.slice(at, at + LINE_BYTES);
          const runs = runsOf(line, hex.start + at, hex);
          return (
            <div key={at}>
              <span class="address">{(hex.start + at).toString(16).padStart(8, '0')}</span>
              {'  '}
              <span class="digits">
                <Runs runs={runs} separator=" " show={(byte) => byte} />
              </span>
              {!isMasked && (
                <>
                  {`${'   '.repeat(LINE_BYTES - line.length)}  `}
                  <span class="characters">
                    <Runs runs={runs} separator="" show={printable} />
                  </span>
                </>
              )}
            </div>
          );
        })}
      </pre>
      {isMasked && (
        <p class="hint">
          The damaged bytes are highlighted. Bytes that may belong to keys or values are redacted (
          <code>··</code>). Run <code>malachi report --with-records</code> to include them.
        </p>
      )}
    </>
  );
}

/** @param start the position of the line in the file. */
function runsOf(line: readonly string[], start: number, { corruptRanges }: HexView): ByteRun[] {
  const runs: ByteRun[] = [];
  for (const [at, byte] of line.entries()) {
    const position = start + at;
    const isCorrupt = corruptRanges.some(
      (range) => range.start <= position && position < range.end,
    );
    const last = runs.at(-1);
    if (last?.isCorrupt === isCorrupt) last.bytes.push(byte);
    else runs.push({ isCorrupt, bytes: [byte] });
  }
  return runs;
}

interface RunsProps {
  readonly runs: readonly ByteRun[];
  readonly separator: string;
  readonly show: (byte: string) => string;
}

function Runs({ runs, separator, show }: RunsProps): JSX.Element {
  return (
    <>
      {runs.map(({ isCorrupt, bytes }, at) => {
        const text = bytes.map(show).join(separator);
        return (
          <Fragment key={at}>
            {at > 0 && separator}
            {isCorrupt ? <mark>{text}</mark> : text}
          </Fragment>
        );
      })}
    </>
  );
}

function printable(hex: string): string {
  const byte = Number.parseInt(hex, 16);
  return byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.';
}
