import type { Tone } from '../../report-viewer/data/tone.js';
import type { Diagnosis } from '../../operations/diagnose/diagnosis.js';
import { count, number } from '../../basics/counting.js';
import { unrecoverableIn } from '../../policy/segment/assess/diagnose-segment.js';
import { scopeOfLoss } from '../../policy/segment/findings/segments.js';
import { hazardClause, raftVerdict, startWarning } from './start-text.js';
import { shortList, upperFirst } from '../words.js';
import { does, correctsLayout } from '../../policy/advice/steps/step.js';
import { neededStrayFiles } from '../../policy/segment/model/stray-file.js';
import { rejoinVerdict } from './rejoin-text.js';
import { situationHeadline } from './situation-text.js';
import { provesRecords } from '../../control-plane/consumer-positions.js';
import { ignoredLeftovers } from './remarks.js';
import { possibleCauseOf } from '../../policy/metadata/range-gaps.js';

/** The summary line of a diagnosis or report. The sentences have no final period. */
export interface Headline {
  readonly tone: Tone;
  readonly verdict: string;
  /** The number of records that are unrecoverable from the copies checked. */
  readonly loss?: string;
  /** The statement that the damage costs no record. */
  readonly noLoss?: string;
}

const MAX_LISTED_HOSTS = 3;

export function headlineOf(diagnosis: Diagnosis): Headline {
  const findings = findingsHeadline(diagnosis);
  const advice = situationHeadline(diagnosis, findings.verdict);
  return { ...findings, ...advice, ...(findings.tone === 'lost' && { tone: 'lost' }) };
}

function findingsHeadline(diagnosis: Diagnosis): Headline {
  const { summary, segments, rejoin } = diagnosis;
  // Nothing is checked in a segment that is presumed expired.
  const total = count(summary.segments - ignoredLeftovers(diagnosis).length, 'segment');
  if (diagnosis.steps.some(does('wait')))
    return {
      tone: 'unknown',
      verdict: 'Another malachi command holds a lock, so the files may be changing',
    };
  if (diagnosis.interruptedPlan)
    return { tone: 'bad', verdict: 'A plan was interrupted, and no node may be started' };
  if (segments.length === 0 && diagnosis.steps.some(does('upgrade')))
    return inconclusive('Some data is newer than this malachi, so the diagnosis is incomplete');
  if (segments.length === 0 && !rejoin) return clusterHeadline(diagnosis, total);
  const verdict = rejoin
    ? rejoinVerdict(rejoin, diagnosis)
    : `${number(segments.length)} of ${total} ${segments.length === 1 ? 'needs' : 'need'} attention${failedHostsText(diagnosis) ?? startWarning(diagnosis)}`;
  if (summary.lostRecords === 0n)
    return {
      tone: summary.isHealthy ? 'good' : rejoin?.verdict === 'start' ? 'work' : 'bad',
      verdict,
      ...(summary.uncountedLoss && { loss: 'An unknown number of records may be lost' }),
    };
  const scope = segments
    .filter((segment) => unrecoverableIn(segment).length > 0)
    .map(scopeOfLoss)
    .find(Boolean);
  const loss = `${summary.uncountedLoss ? 'At least ' : ''}${count(summary.lostRecords, 'record is', 'records are')} not intact on any replica`;
  return { tone: 'lost', verdict, loss: scope ? `${loss} ${scope}` : loss };
}

export function headlineText({ verdict, loss, noLoss }: Headline): string {
  return [verdict, loss, noLoss].filter((sentence) => sentence !== undefined).join('. ');
}

/** The headline when no copy needs attention. The cluster may still be unhealthy. */
function clusterHeadline(diagnosis: Diagnosis, total: string): Headline {
  const { summary, steps, kept, errors, notKnown, rangeGaps } = diagnosis;
  const failed = failedHostsText(diagnosis);
  if (failed !== null) return inconclusive(`No corruption was found in ${total}${failed}`);
  const raft = raftVerdict(diagnosis);
  if (raft !== null)
    return {
      tone: 'bad',
      verdict: `${upperFirst(raft)}. No corruption was found in the records of ${total}`,
    };
  if (rangeGaps?.some((gap) => possibleCauseOf(gap) === null))
    return {
      tone: 'bad',
      verdict: `No corruption in ${total}, but records are missing between them`,
    };
  if (diagnosis.consumerGroups?.some(provesRecords) || steps.some(does('rewind_groups')))
    return {
      tone: 'bad',
      verdict: `No corruption in ${total}, but a consumer group is past the end of its range`,
    };
  if (kept.length > 0)
    return inconclusive(`The copies of ${total} agree, but backups contain records that they lack`);
  if (neededStrayFiles(diagnosis).length > 0)
    return inconclusive(
      `The copies of ${total} agree, but stray files may have records that they lack`,
    );
  const fix = steps.find((step) => step.action === 'fix_markers' || correctsLayout(step));
  if (fix)
    return {
      tone: 'bad',
      verdict: `No corruption in ${total}, but a ${fix.action === 'chown_raft' ? 'Raft' : 'log'} directory needs attention`,
    };
  const hazard = hazardClause(diagnosis);
  if (hazard !== null) return { tone: 'bad', verdict: `No corruption in ${total}, but ${hazard}` };
  if (notKnown?.some(({ what }) => what !== 'keeps_up'))
    return inconclusive(`No corruption in ${total}; whether all copies agree is not known`);
  if (summary.isHealthy) return healthyHeadline(diagnosis, total);
  if (diagnosis.start?.isFirstBoot)
    return {
      tone: 'work',
      verdict:
        'The Raft state of the failed first boot was moved aside, and no given node has a segment. Only if that holds for all nodes, start them to form a new cluster',
    };
  if (summary.segments === 0)
    return {
      tone: 'bad',
      verdict:
        'No segment copies were found, so nothing was checked. A new cluster without records looks like this, and so does a missing mount',
    };
  if (steps.some(({ kind }) => kind === 'volume'))
    return { tone: 'bad', verdict: 'A log directory is empty and may have lost records' };
  const plan = errors.length === 0 ? steps.find(does('apply_plan')) : undefined;
  if (plan)
    return inconclusive(
      `No corruption in ${total}, ` +
        `but the plan changes ${plan.segments.length === 0 ? 'the Raft directories' : count(plan.segments.length, 'segment')}`,
    );
  if (errors.length === 0 && steps.length > 0)
    return inconclusive(`No corruption in ${total}; whether any records are missing is not known`);
  return inconclusive(`No problems found in ${total}${errorSuffix(errors)}`);
}

/** Nothing needs a repair, but a doubt or an obstacle to the start may remain. */
function healthyHeadline(diagnosis: Diagnosis, total: string): Headline {
  const { summary, notKnown, activeWithoutFiles } = diagnosis;

  if (activeWithoutFiles)
    return inconclusive(
      `No corruption in ${total}, but ${count(activeWithoutFiles.length, 'active segment has', 'active segments have')} no files`,
    );
  if (notKnown)
    return inconclusive(
      `No corruption in ${total}; the copies agree, but replication lag is not known`,
    );
  if (diagnosis.reusableLeftovers)
    return inconclusive(`Nothing to repair in ${total}, but the name of a leftover can be reused`);
  if (diagnosis.unlistedFolders)
    return inconclusive(`Nothing to repair in ${total}, but the server will delete other files`);
  if (diagnosis.unobservedNodes && diagnosis.privileges)
    return inconclusive(`Nothing to repair in ${total}, but it is not known which nodes run`);

  return {
    tone: 'good',
    verdict: `Healthy${summary.sizeOnly || diagnosis.unreadHolders ? ' as far as checked' : ''}: ${total}, nothing to repair${diagnosis.assumedRunning ? '. Not every node was seen running' : ''}${behindSuffix(diagnosis)}`,
  };
}

function inconclusive(verdict: string): Headline {
  return { tone: 'unknown', verdict };
}

function failedHostsText({ steps }: Diagnosis): string | null {
  const step = steps.find(does('reach_hosts'));
  return step ? `, and ${shortList(step.nodes, MAX_LISTED_HOSTS)} could not be checked` : null;
}

function behindSuffix({ situation }: Diagnosis): string {
  const nodes = situation?.behind ?? [];
  return nodes.length > 0 ? `. Check ${shortList(nodes, MAX_LISTED_HOSTS)}` : '';
}

function errorSuffix(errors: Diagnosis['errors']): string {
  if (errors.some(({ exitCode }) => exitCode > 1)) return ', but not everything could be read';
  return errors.length > 0 ? ', but other files need attention' : '';
}
