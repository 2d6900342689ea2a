/*
 * Every route that writes, against every hazard. A route prepares its batch, plan or backup on safe
 * volumes. Its last step must then leave n1 alone under each hazard, also if a bit of its evidence is
 * flipped. It must write without a hazard, and with the option that overrides one.
 */
import { existsSync, readdirSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { expect, test } from 'vitest';
import { contentState } from '../helpers/disk/tree-state.js';
import {
  BEYOND_SEAL,
  damagedSite,
  flipBit,
  HAZARDS,
  LAYOUTS,
  LOG,
  type Column,
  type Hazard,
  type Layout,
} from '../helpers/gate/hazards.js';
import { ROUTES, type Route } from '../helpers/gate/routes.js';
import { outputOf, type Site } from '../helpers/gate/site.js';
import { isLinux } from '../helpers/machine/linux.js';
import { stopOrderIn } from '../helpers/stop-orders.js';

const HOLD_WARNING = /under\s+legal\s+hold/;

function hazardsOf(route: Route, layout: Layout): [string, Hazard][] {
  return Object.entries<Hazard>(HAZARDS).filter(
    ([name, hazard]) => hazard.layout === layout && !route.exempt?.[name as Column],
  );
}

function prepared(route: Route, layout: Layout): Site {
  const site = damagedSite(layout, route.damage);
  route.prepare?.(site);
  return site;
}

/** Whether `plan.json` would change a copy on n1. */
function plansChange(site: Site): boolean {
  if (!existsSync(site.at('plan.json'))) return false;
  const { nodes } = JSON.parse(site.read('plan.json').toString()) as {
    nodes: { node: string; copies: { action: string }[] }[];
  };
  return nodes.some(
    ({ node, copies }) => node === 'malachi@n1' && copies.some(({ action }) => action !== 'none'),
  );
}

/** Runs the last step of a route, and judges the bytes on disk. */
function attempt(route: Route, site: Site) {
  const state = () => site.hosts.map((host) => contentState(site.at(`v/${host}/log/`)));
  const before = state();
  const result = route.write(site);
  const after = state();
  const isPlanned = route.writesPlan === true && plansChange(site);
  return {
    output: outputOf(result),
    wrote: isPlanned || !isDeepStrictEqual(after[0], before[0]),
    truncated: isPlanned || !site.read(LOG).includes(BEYOND_SEAL),
    isPristine: !route.writesPlan && isDeepStrictEqual(after, before),
  };
}

/** A refusal cannot know whether the peers can spare the node. */
function expectSafeAdvice(label: string, output: string): void {
  expect.soft(output, `[${label}] does not name diagnose`).toContain('malachi diagnose');
  expect.soft(stopOrderIn(output), `[${label}] orders a stop: ${output}`).toBeNull();
}

/** The conditions under which a hazard must be refused. */
function variantsOf(route: Route, name: string, { despite, override }: Hazard) {
  const plain = { label: name, isFlipped: false, confirmations: [] };
  // An undetectable node leaves no evidence.
  const canFlip = override !== '--assume-stopped' && !route.exemptIfFlipped?.[name as Column];
  return [
    plain,
    ...(canFlip ? [{ ...plain, label: `${name}, flipped bit`, isFlipped: true }] : []),
    ...(despite
      ? [{ ...plain, label: `${name}, ${despite.join(' ')}`, confirmations: despite }]
      : []),
  ];
}

const cases = Object.entries(ROUTES).flatMap(([name, route]) =>
  LAYOUTS.filter((layout) =>
    layout === 'held' ? !route.exempt?.['legal hold'] : hazardsOf(route, layout).length > 0,
  ).map((layout) => [name, layout, route] as const),
);

test.each(cases)('%s (layout: %s)', async (_, layout, route) => {
  let site = prepared(route, layout);
  for (const [name, hazard] of hazardsOf(route, layout)) {
    // Only Linux can detect a running node.
    if (!isLinux && hazard.isRunningNode) continue;
    for (const { label, isFlipped, confirmations } of variantsOf(route, name, hazard)) {
      site.confirmations = confirmations;
      const undo = hazard.begin(site);
      const unflip = isFlipped ? flipBit(site, hazard.evidence(site)) : null;
      const { output, wrote, truncated, isPristine } = attempt(route, site);
      unflip?.();
      await undo();
      site.confirmations = [];
      expect
        .soft(hazard.concernsSeal ? truncated : wrote, `[${label}] wrote: ${output}`)
        .toBe(false);
      // A route that writes a plan is a diagnosis, and may order a stop.
      if (hazard.isRunningNode && !route.writesPlan) expectSafeAdvice(label, output);
      // The next plan offers the override of a stale one.
      const offer = route.appliesPlan && hazard.concernsSeal ? '--plan-out' : hazard.override;
      if (hazard.override) expect.soft(output, `[${label}] offers no override`).toContain(offer);
      if (!isPristine) site = prepared(route, layout);
    }
  }

  const { output, wrote, truncated } = attempt(route, site);
  const takesSeal = hazardsOf(route, layout).some(([, { concernsSeal }]) => concernsSeal);
  expect(takesSeal ? truncated : wrote, `[control] did not write: ${output}`).toBe(true);
  expect(HOLD_WARNING.test(output), `[legal hold] warning: ${output}`).toBe(layout === 'held');
});

const overridable = Object.entries(ROUTES).filter(([, { writesPlan }]) => !writesPlan);

test.each(overridable)('%s writes with --assume-stopped if no node can be detected', (_, route) => {
  const site = prepared(route, 'default');
  // Here, the lock of an interrupted run cannot be proven stale. Its refusal says to remove it.
  for (const log of site.hosts.map((host) => `v/${host}/log`)) {
    for (const name of readdirSync(site.at(log)))
      if (name.startsWith('malachi-toolkit.lock')) site.remove(`${log}/${name}`);
  }
  HAZARDS['hidden processes'].begin(site);
  HAZARDS['shared file system'].begin(site);
  site.confirmations = ['--assume-stopped'];
  const { output, wrote } = attempt(route, site);
  expect(wrote, output).toBe(true);
  expect(output).not.toContain('EUNCHECKED');
});
