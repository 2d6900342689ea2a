import type { JSX } from 'preact';
import type { State } from '../data/diagnosis-model.js';
import type { Tone } from '../data/tone.js';

/** Each severity has a distinct symbol, so the report is readable without colour. */
const SIGNS: Readonly<Record<Tone, string>> = {
  lost: '■',
  bad: '✕',
  work: '▲',
  unknown: '?',
  good: '✓',
};

export function Sign({ tone }: { readonly tone: Tone }): JSX.Element {
  return (
    <span class={`sign tone-${tone}`} aria-hidden="true">
      {SIGNS[tone]}
    </span>
  );
}

/** A badge with the state's symbol and label. */
export function StateMark({ state }: { readonly state: State }): JSX.Element {
  return (
    <span class={`mark tone-${state.tone}`} title={state.meaning}>
      <Sign tone={state.tone} /> {state.word}
    </span>
  );
}
