import type { JSX } from 'preact';
import { number } from '../../basics/counting.js';
import { utc } from '../../basics/timestamp.js';
import type { NodeSource, ReportNode } from '../data/model.js';

export function Nodes({ nodes }: { readonly nodes: readonly ReportNode[] }): JSX.Element {
  return (
    <section id="nodes" aria-labelledby="nodes-title">
      <h2 id="nodes-title">Nodes</h2>
      <table>
        <thead>
          <tr>
            <th scope="col">Node</th>
            <th scope="col">Host</th>
            <th scope="col">Log directory</th>
            <th scope="col">Source</th>
            <th scope="col">Copies found</th>
            <th scope="col">Problems</th>
          </tr>
        </thead>
        <tbody>
          {nodes.map(({ name, source, copies, unsound }) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              {source === null ? (
                <td colSpan={3}>not given, or not reachable</td>
              ) : (
                <SourceCells {...source} />
              )}
              <td class="number">{number(copies)}</td>
              <td class="number">{number(unsound)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

function SourceCells({ host, root, takenAt }: NodeSource): JSX.Element {
  return (
    <>
      <td>{host ?? 'unknown'}</td>
      <td>{root === null ? 'unknown' : <code>{root}</code>}</td>
      <td>{takenAt === null ? 'read directly' : `inventory taken ${utc(Number(takenAt))}`}</td>
    </>
  );
}
