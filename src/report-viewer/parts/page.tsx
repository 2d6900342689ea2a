import type { JSX } from 'preact';
import { number } from '../../basics/counting.js';
import { utc } from '../../basics/timestamp.js';
import type { Overview } from '../data/model.js';
import { FindingTable } from './findings.js';
import { StateMark, Sign } from './mark.js';
import { Nodes } from './nodes.js';
import { LossList, Notes } from './notes.js';
import { AdviceSections, StepList } from './steps.js';

/** The static page. It must stay readable without JavaScript or CSS. */
export function ReportPage({ overview }: { readonly overview: Overview }): JSX.Element {
  const { segmentStates, counts, remarks, advice, alternative } = overview;
  return (
    <>
      <header>
        <p class="product">malachi report{overview.cluster !== null && `: ${overview.cluster}`}</p>
        <h1>
          <Sign tone={overview.tone} /> {overview.headline}
        </h1>
        <LossList {...overview.losses} />
        <dl class="origin">
          {overview.origin.map(({ name, text }) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{text}</dd>
            </div>
          ))}
        </dl>
        <p class="taken">
          Read on <time>{utc(overview.takenAt)}</time> by malachi {overview.toolVersion}.{' '}
          {overview.withRecords
            ? 'This report contains record keys and values.'
            : 'This report contains no record keys or values.'}
        </p>
        <ul class="counts" aria-label="Segments by what they need">
          <li>To do:</li>
          {segmentStates.map((state, at) =>
            counts[at] ? (
              <li key={state.word} data-state={at}>
                <b>{number(counts[at])}</b> <StateMark state={state} />
              </li>
            ) : null,
          )}
        </ul>
        <div class="remarks">
          <Notes notes={remarks} />
        </div>
      </header>
      <main>
        <AdviceSections {...advice} />
        <section id="segments" aria-labelledby="segments-title">
          <h2 id="segments-title">Segments</h2>
          <div id="matrix" />
          <FindingTable {...overview} />
        </section>
        {alternative && <StepList {...alternative} />}
        <Nodes nodes={overview.nodes} />
        <Legend {...overview} />
      </main>
    </>
  );
}

function Legend({ words }: Overview): JSX.Element {
  return (
    <section id="words" aria-labelledby="words-title">
      <h2 id="words-title">Legend</h2>
      <dl>
        {words.map((state) => (
          <div key={state.word}>
            <dt>
              <StateMark state={state} />
            </dt>
            <dd>{state.meaning}</dd>
          </div>
        ))}
      </dl>
    </section>
  );
}
