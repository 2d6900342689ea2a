import { Fragment, type JSX } from 'preact';
import type { Losses, Note } from '../data/diagnosis-model.js';

export function Notes({ notes }: { readonly notes: readonly Note[] }): JSX.Element {
  return (
    <>
      {notes.map(({ text, commands, isWarning, dataLoss }, at) => (
        <Fragment key={at}>
          <p class={isWarning ? 'note warning' : dataLoss ? 'data-loss' : 'note'}>{text}</p>
          <Commands lines={commands} />
        </Fragment>
      ))}
    </>
  );
}

export function LossList({ first, more }: Losses): JSX.Element | null {
  if (first.length === 0) return null;
  return (
    <section class="losses" aria-label="Records that are lost or at risk">
      <Notes notes={first} />
      {more.length > 0 && (
        <details>
          <summary>More losses or risks</summary>
          <Notes notes={more} />
        </details>
      )}
    </section>
  );
}

export function Commands({ lines }: { readonly lines: readonly string[] }): JSX.Element | null {
  if (lines.length === 0) return null;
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
