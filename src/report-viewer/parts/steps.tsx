import type { JSX } from 'preact';
import type { Advice, Runbook, ShownStep } from '../data/diagnosis-model.js';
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
        {steps.map(({ text, heading, commands, choices, dataLoss }, at) => (
          <li key={at} id={`step-${at + 1}`} class={dataLoss ? 'data-loss' : undefined}>
            <StepText text={text} heading={heading} />
            <Commands lines={commands} />
            <Notes notes={choices} />
          </li>
        ))}
      </ol>
      <Notes notes={offers} />
    </section>
  );
}

/** Shows the instruction in bold and its explanation in normal weight. */
function StepText({ text, heading }: Pick<ShownStep, 'text' | 'heading'>): JSX.Element {
  const explanation = text.slice(heading.length + 1);
  return explanation === '' ? (
    <h3>{heading}</h3>
  ) : (
    <h3>
      {heading} <span>{explanation}</span>
    </h3>
  );
}
