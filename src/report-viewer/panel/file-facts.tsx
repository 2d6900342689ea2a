import type { JSX } from 'preact';
import { count, number } from '../../basics/counting.js';
import type { DamageDetails, FileDetails } from '../data/file-model.js';
import { Sign } from '../parts/mark.js';
import { HexLines } from './hex-lines.js';

/** Summarizes a log file. A corrupt file also gets a corruption map and a hex dump. */
export function FileEntry({ file }: { readonly file: FileDetails }): JSX.Element {
  return (
    <div class={file.tone === 'bad' ? 'file' : 'file harmless'}>
      <p>
        <code>{file.name}</code> <Sign tone={file.tone} /> {file.state},{' '}
        {count(file.records, 'record')}, {number(file.bytes)} bytes
      </p>
      {file.faults.map(({ position, reason }) => (
        <p key={reason} class="fault">
          At byte {number(position)}: {reason}
        </p>
      ))}
      {file.damage && <DamageMap damage={file.damage} />}
      {file.damage && <HexLines hex={file.damage.hex} />}
    </div>
  );
}

const KINDS = {
  '#': 'intact',
  '+': 'recoverable',
  '*': 'mixed',
  '.': 'blank',
} as const;

const HEADINGS = { torn: 'The torn tail', corrupt: 'Corruption' } as const;

function DamageMap({ damage }: { readonly damage: DamageDetails }): JSX.Element {
  const parts = [
    ['intact', damage.goodBytes],
    [damage.kind, damage.damagedBytes],
    ['recoverable', damage.recoverableBytes],
    ['blank', damage.blankBytes],
  ] as const;
  const legend = parts.filter(([, bytes]) => bytes > 0);
  const text = legend.map(([kind, bytes]) => `${number(bytes)} bytes ${kind}`).join(', ');
  return (
    <figure class="map">
      <figcaption>
        {HEADINGS[damage.kind]} starts at byte {number(damage.position)}: {damage.reason}
      </figcaption>
      <div class="map-cells" role="img" aria-label={text}>
        {[...damage.picture].map((cell, at) => (
          <i key={at} class={cell === '!' ? damage.kind : KINDS[cell as keyof typeof KINDS]} />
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
