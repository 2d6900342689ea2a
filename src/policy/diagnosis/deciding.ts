import { join } from 'node:path';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import { isDamage } from '../../format/scan/tail.js';
import { callWords, optionsOf } from '../command-call.js';
import { count } from '../../basics/counting.js';
import { fileWord } from '../holdings/piece-calls.js';
import type { Stretch } from '../holdings/stretches.js';
import { countOffsets, joined, overlapping, without, allWithout } from '../holdings/stretches.js';
import { guestRoot } from './carrying.js';
import { hasLogFile, hasAllRecords } from '../judge/copy-state.js';
import type { CopyDiagnosis, SegmentDiagnosis } from '../judge/diagnose-segment.js';
import { wholeIn } from '../judge/diagnose-segment.js';
import { recordWords, keepCommands } from './keeping.js';
import { FILLING, repairCommands, REMAKING } from './repair-commands.js';
import { APPLY, keepingOn, byHost, mendingFor } from './step-inputs.js';
import type { StepInputs } from './step-inputs.js';
import type { Choice, StepList } from './step.js';
import { replicasOf, copiesWhere } from './step.js';

/**
 * Shows each node's records where they differ, and offers the commands for each node's.
 *
 * @param fills records may be lost too, without whose places no copy can be written.
 */
export function addDecision(
  steps: StepList,
  diagnosis: SegmentDiagnosis,
  fills: boolean,
  plan: StepInputs,
): void {
  const { segment, copies, differing, notKnown, lost } = diagnosis;
  const replicas = replicasOf([diagnosis]);
  const hosts = repairCommands(replicas, [diagnosis], [], plan);
  const [first] = hosts;
  if (!first) return;
  // What counts is what each has now: the repair that would give it more has not come about.
  const holders = copies.filter(hasLogFile).map((copy) => {
    const mending = mendingFor(segment, plan).copies.get(copy.node);
    return mending ? { ...copy, readable: mending.held } : copy;
  });
  // Inventories may not show all that differs.
  const dispute =
    plan.isApart && (plan.wholeCopies || notKnown.length > 0) ? wholeIn(holders) : differing;
  const parties = holders.filter((copy) => partsIn(copy, differing).length > 0);
  const candidates = parties.length > 0 ? parties : holders;
  const directoryOn = (host: string | null, { node, directory }: CopyDiagnosis): string =>
    host === null || host === node
      ? (directory ?? segment)
      : join(guestRoot(host, node, plan), segment);
  const price =
    lost.length > 0 ? count(countOffsets(lost), 'lost record') : 'any that is whole nowhere';

  // No repair changes a copy that its node is to delete: left there, it would differ for ever.
  const strays = [
    ...byHost(
      copiesWhere([diagnosis], ({ swept }) => swept),
      plan,
    ),
  ].map(([host, group]) => {
    return {
      host,
      commands: keepCommands(group, { ...keepingOn(host, plan), run: `${plan.run}.stray` }, ['mv']),
    };
  });

  // What can be healed of a damaged end is not to be cut off.
  const isEndDamaged =
    diagnosis.control?.state === 'active' && copies.some(({ status }) => isDamage(status));
  const healing = isEndDamaged ? REMAKING : [];
  const choices = eligible(candidates).flatMap((favourite) => {
    const pieces = piecesToPrefer(favourite, holders, dispute);
    const when = `To keep the records of ${favourite.node}${fills ? `, and give up ${price}` : ''}`;
    const repairs = hosts.map(({ host, copies: targets }): Choice => {
      const donor = join(
        keepingOn(host, plan).outside,
        'malachi-pieces',
        `chosen.${fileWord(host ?? 'here')}.${plan.run}`,
        `${segment}.${fileWord(favourite.node)}`,
      );
      const salvaging = pieces.map(({ copy, offsets }, at) =>
        recordWords(directoryOn(host, copy), offsets, join(donor, `piece-${at + 1}.log`)),
      );
      const isGathered = salvaging.length > 0;
      const isDonor = host !== null && plan.strangers.includes(favourite.node);
      const source = isDonor ? guestRoot(host, favourite.node, plan) : favourite.node;
      const how = [
        ...optionsOf('--donor', isGathered ? [donor] : []),
        { flag: '--prefer', value: isGathered ? donor : source },
        ...(fills ? FILLING : healing),
        APPLY,
      ];
      const repairing = repairCommands(targets, [diagnosis], how, plan).flatMap(
        ({ commands }) => commands,
      );
      return {
        when,
        host,
        commands: [...(isGathered ? [['mkdir', '-p', donor]] : []), ...salvaging, ...repairing],
      };
    });
    return [...repairs, ...strays.map((moving) => ({ when, ...moving }))];
  });
  const offsets = differing.length > 0 ? differing : joined(notKnown);
  steps.addFor('decide', replicas, {
    host: first.host,
    commands: [
      ...first.commands,
      ...candidates.map((copy) => showingWords(directoryOn(first.host, copy), copy, offsets)),
    ],
    choices,
    ...(differing.length === 0 && { cause: 'not_known' }),
  });
}

/** Where a copy bears the seal out, no repair takes the records of one that add up to another size. */
function eligible(copies: readonly CopyDiagnosis[]): readonly CopyDiagnosis[] {
  const isBorneOut = copies.some(hasAllRecords);
  return copies.filter(
    ({ state, records }) => !isBorneOut || state !== 'damaged' || records !== null,
  );
}

function partsIn(copy: CopyDiagnosis, offsets: readonly Stretch[]): Stretch[] {
  const wholeOffsets = wholeIn([copy]);
  return offsets.flatMap((stretch) => overlapping(wholeOffsets, stretch));
}

/**
 * To prefer a node decides nothing where it has no record, or two behind a damage. Then one version of each is got out first:
 * its own that is in sequence, else that of the next copy that reads it, or has it at all. None where the node's name will do.
 */
function piecesToPrefer(
  favourite: CopyDiagnosis,
  holders: readonly CopyDiagnosis[],
  dispute: readonly Stretch[],
): { readonly copy: CopyDiagnosis; readonly offsets: readonly Stretch[] }[] {
  const isSound = favourite.status === 'ok' && favourite.state !== 'damaged';
  if (isSound && dispute.every((stretch) => without(stretch, favourite.readable).length === 0))
    return [];
  let rest = dispute;
  const others = holders.toSorted((a, b) => compareUtf8(a.node, b.node));
  const chains = others.map((copy) => ({
    ...copy,
    readable: allWithout(copy.readable, joined(copy.behindDamage)),
    behindDamage: [],
  }));
  return [favourite, ...chains, ...others].flatMap((copy) => {
    const parts = partsIn(copy, rest);
    rest = allWithout(rest, parts);
    return parts.map((part) => ({ copy, offsets: [part] }));
  });
}

/** As a table where a reader gets to all of them; behind damage they have to be searched for. */
function showingWords(
  directory: string,
  { status }: CopyDiagnosis,
  offsets: readonly Stretch[],
): string[] {
  const [first, last] = [offsets[0]?.first, offsets.at(-1)?.last];
  if (status !== 'ok' || first === undefined || last === undefined)
    return recordWords(directory, offsets);
  const options = [
    { flag: '--from-offset', value: `${first}` },
    { flag: '--limit', value: `${last - first + 1n}` },
  ];
  return callWords({ name: 'dump', operands: [directory], options });
}
