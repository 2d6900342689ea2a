import { isInvalidInput, orNull } from '../../errors.js';
import { isObject } from '../../json/json-node.js';
import { parseJsonText } from '../../json/json-text.js';

/** Returns `null` for anything but a JSON object, such as a proxy's error page. No error quotes the text, which may have a token. */
export function objectIn(body: Uint8Array | string): Readonly<Record<string, unknown>> | null {
  const text = typeof body === 'string' ? body : new TextDecoder().decode(body);
  const value = orNull(() => parseJsonText('', text), isInvalidInput);
  return isObject(value) ? value : null;
}
