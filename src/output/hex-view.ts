import type { DamageView } from '../engine/reading/damage-view.js';
import type { Style } from './style.js';

const LINE_BYTES = 16;

/**
 * Renders an 80-column hex dump around a corrupt region. `>` marks the line where the corruption
 * starts and `^^` marks its first byte.
 */
export function renderHexView(view: DamageView, style: Style): string {
  const bytes = Buffer.from(view.bytes, 'hex');
  let text = '';
  for (let at = 0; at < bytes.length; at += LINE_BYTES) {
    const lineAt = view.start + at;
    const line = bytes.subarray(at, at + LINE_BYTES);
    const isMarked = view.position >= lineAt && view.position < lineAt + LINE_BYTES;
    const paint = (byte: number, characters: string): string =>
      lineAt + byte >= view.position ? style.chalk.red(characters) : characters;
    const hex = Array.from({ length: LINE_BYTES }, (_, n) => {
      const byte = line[n];
      const characters = byte === undefined ? '  ' : paint(n, byte.toString(16).padStart(2, '0'));
      return n === LINE_BYTES / 2 ? ` ${characters}` : characters;
    }).join(' ');
    const ascii = [...line].map((byte, n) => paint(n, printable(byte))).join('');
    const address = style.chalk.dim(lineAt.toString(16).padStart(8, '0'));
    text += `${isMarked ? '>' : ' '} ${address}  ${hex}  |${ascii}|\n`;
    if (isMarked) text += caretLine(view.position - lineAt);
  }
  return text;
}

const HEX_COLUMN = 12;

function caretLine(byte: number): string {
  const gap = byte < LINE_BYTES / 2 ? 0 : 1;
  return `${' '.repeat(HEX_COLUMN + 3 * byte + gap)}^^\n`;
}

function printable(byte: number): string {
  return byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.';
}
