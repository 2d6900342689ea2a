import { Fragment, type JSX } from 'preact';
import { itemAt } from '../../basics/lists.js';
import type { Overview } from '../data/model.js';

/** The numbered recovery steps and their commands. Steps that discard data are highlighted. */
export function StepList({ stepsTitle, steps }: Overview): JSX.Element | null {
  if (steps.length === 0) return null;
  return (
    <section id="steps" aria-labelledby="steps-title">
      <h2 id="steps-title">{stepsTitle}</h2>
      <ol>
        {steps.map((step, at) => (
          <li key={at} id={`step-${at + 1}`} class={dataLossClass(step.text)}>
            <StepText text={step.text} />
            {step.after.length > 0 && <p class="after">After {stepNames(step.after)}.</p>}
            {step.commands.length > 0 && <Commands lines={step.commands} />}
            {step.choices.map(({ text, commands }) => (
              <Fragment key={text}>
                <p class={dataLossClass(text)}>{text}</p>
                {commands.length > 0 && <Commands lines={commands} />}
              </Fragment>
            ))}
          </li>
        ))}
      </ol>
    </section>
  );
}

export function NextCommands({ next }: Overview): JSX.Element {
  return (
    <section id="next" aria-labelledby="next-title">
      <h2 id="next-title">Next command</h2>
      {next.map(({ text, command }) => (
        <Fragment key={command}>
          <p class={dataLossClass(text)}>{text}</p>
          <Commands lines={[command]} />
        </Fragment>
      ))}
    </section>
  );
}

function dataLossClass(text: string): string | undefined {
  return text.includes('DATA LOSS:') ? 'data-loss' : undefined;
}

function Commands({ lines }: { readonly lines: readonly string[] }): JSX.Element {
  return (
    <pre class="commands">
      <code>
        {lines.map((command, line) => (
          <Fragment key={line}>
            {line > 0 && '\n'}
            <Command text={command} />
          </Fragment>
        ))}
      </code>
    </pre>
  );
}

/**
 * Shows the instruction in bold and its explanation in normal weight. The instruction ends at the
 * first colon or full stop, ignoring the "On HOST:" and "DATA LOSS:" prefixes.
 */
function StepText({ text }: { readonly text: string }): JSX.Element {
  const end = text.search(/(?<!^On \S+|DATA LOSS)[:.] /) + 1;
  return end === 0 ? (
    <h3>{text}</h3>
  ) : (
    <h3>
      {text.slice(0, end)} <span>{text.slice(end + 1)}</span>
    </h3>
  );
}

/** Renders a command so that lines wrap between words, never at an option's hyphens. */
function Command({ text }: { readonly text: string }): JSX.Element {
  return (
    <>
      {text.split(' ').map((word, at) => (
        <Fragment key={at}>
          {at > 0 && ' '}
          <span>{word}</span>
        </Fragment>
      ))}
    </>
  );
}

/** `step 2`, `steps 2 and 3`. */
function stepNames(numbers: readonly number[]): string {
  const last = itemAt(numbers, numbers.length - 1);
  if (numbers.length < 2) return `step ${last}`;
  return `steps ${numbers.slice(0, -1).join(', ')} and ${last}`;
}
