import type { JSX } from 'preact';
import { count, number } from '../../basics/counting.js';
import type { DamageDetails, FileDetails } from '../data/file-model.js';
import { Sign } from '../parts/mark.js';
import { HexLines } from './hex-lines.js';

/** Summarizes a log file. A corrupt file also gets a corruption map and a hex dump. */
export function FileEntry({ file }: { readonly file: FileDetails }): JSX.Element {
  return (
    <div class="file">
      <p>
        <code>{file.name}</code> <Sign tone={file.tone} /> {file.state},{' '}
        {count(file.records, 'record')}, {number(file.bytes)} bytes
      </p>
      {file.damage && <DamageMap damage={file.damage} />}
      {file.damage?.hex && <HexLines hex={file.damage.hex} position={file.damage.position} />}
    </div>
  );
}

const KINDS = {
  '#': 'intact',
  '!': 'corrupt',
  '+': 'recoverable',
  '*': 'mixed',
  '.': 'blank',
} as const;

function DamageMap({ damage }: { readonly damage: DamageDetails }): JSX.Element {
  const parts = [
    ['intact', damage.goodBytes],
    ['corrupt', damage.damagedBytes],
    ['recoverable', damage.recoverableBytes],
    ['blank', damage.blankBytes],
  ] as const;
  const legend = parts.filter(([, bytes]) => bytes > 0);
  const text = legend.map(([kind, bytes]) => `${number(bytes)} bytes ${kind}`).join(', ');
  return (
    <figure class="map">
      <figcaption>
        Corruption starts at byte {number(damage.position)}: {damage.reason}
      </figcaption>
      <div class="map-cells" role="img" aria-label={text}>
        {[...damage.picture].map((cell, at) => (
          <i key={at} class={KINDS[cell as keyof typeof KINDS]} />
        ))}
      </div>
      <ul class="legend" aria-hidden="true">
        {legend.map(([kind, bytes]) => (
          <li key={kind}>
            <i class={kind} /> {kind} {number(bytes)}
          </li>
        ))}
      </ul>
    </figure>
  );
}
