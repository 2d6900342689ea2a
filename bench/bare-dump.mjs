// Baseline for `dump`: decodes one file and prints the same output without validation.
import { isUtf8 } from 'node:buffer';
import { readFileSync, writeSync } from 'node:fs';

const bytes = readFileSync(process.argv[2]);

function field(at, length) {
  const data = bytes.subarray(at, at + length);
  return isUtf8(data)
    ? `{"encoding":"utf8","bytes":${length},"data":${JSON.stringify(data.toString())}}`
    : `{"encoding":"base64","bytes":${length},"data":"${data.toString('base64')}"}`;
}

let lines = '';
for (let at = 0; at < bytes.length;) {
  const payload = at + 10;
  const offset = bytes.readBigUInt64BE(payload);
  const timestamp = bytes.readBigUInt64BE(payload + 8);
  const time = new Date(Number(timestamp)).toISOString();
  const keyLength = bytes.readUInt32BE(payload + 17);
  const valueAt = payload + 25 + keyLength;
  const valueLength = bytes.readUInt32BE(valueAt - 4);
  const key = bytes[payload + 16] & 1 ? field(payload + 21, keyLength) : 'null';
  const headers = [];
  let next = valueAt + valueLength + 4;
  for (let left = bytes.readUInt32BE(next - 4); left > 0; left--) {
    const parts = ['key', 'value'].map((name) => {
      const length = bytes.readUInt32BE(next);
      next += 4 + length;
      return `"${name}":${field(next - length, length)}`;
    });
    headers.push(`{${parts.join(',')}}`);
  }
  lines += `{"offset":${offset},"timestamp":${timestamp},"time":"${time}","key":${key},"value":${field(valueAt, valueLength)},"headers":[${headers.join(',')}]}\n`;
  if (lines.length >= 65536) {
    writeSync(1, lines);
    lines = '';
  }
  at = payload + bytes.readUInt32BE(at + 2);
}
writeSync(1, lines);
