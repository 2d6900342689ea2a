import type { JSX } from 'preact';
import type { Advice, Runbook } from '../data/diagnosis-model.js';
import { Commands, Notes } from './notes.js';

/** What to do now, in the order of the text output. */
export function AdviceSections({ notes, runbook, next }: Advice): JSX.Element {
  return (
    <>
      {notes.length > 0 && (
        <section id="advice" aria-labelledby="advice-title">
          <h2 id="advice-title">What to do</h2>
          <Notes notes={notes} />
        </section>
      )}
      {runbook && <StepList {...runbook} />}
      {next.length > 0 && (
        <section id="next" aria-labelledby="next-title">
          <h2 id="next-title">Next command</h2>
          <Notes notes={next} />
        </section>
      )}
    </>
  );
}

/** The numbered recovery steps and their commands. Steps that discard data are highlighted. */
export function StepList({ title, steps, offers }: Runbook): JSX.Element {
  return (
    <section id="steps" aria-labelledby="steps-title">
      <h2 id="steps-title">{title}</h2>
      <ol>
        {steps.map(({ text, commands, choices, dataLoss }, at) => (
          <li key={at} id={`step-${at + 1}`} class={dataLoss ? 'data-loss' : undefined}>
            <StepText text={text} />
            <Commands lines={commands} />
            <Notes notes={choices} />
          </li>
        ))}
      </ol>
      <Notes notes={offers} />
    </section>
  );
}

/**
 * Shows the instruction in bold and its explanation in normal weight. The instruction ends at the
 * first colon or full stop, ignoring the "On HOST:" and "DATA LOSS:" prefixes.
 */
function StepText({ text }: { readonly text: string }): JSX.Element {
  const end = text.search(/(?<!\b[Oo]n \S+|DATA LOSS)[:.] /) + 1;
  return end === 0 ? (
    <h3>{text}</h3>
  ) : (
    <h3>
      {text.slice(0, end)} <span>{text.slice(end + 1)}</span>
    </h3>
  );
}
