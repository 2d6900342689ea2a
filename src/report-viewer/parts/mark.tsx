import type { JSX } from 'preact';
import type { State, Tone } from '../data/model.js';

/** Each tone has a sign of its own, so that colour is never needed. */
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

/** A state's sign and word. */
export function StateMark({ state }: { readonly state: State }): JSX.Element {
  return (
    <span class={`mark tone-${state.tone}`} title={state.meaning}>
      <Sign tone={state.tone} /> {state.word}
    </span>
  );
}
