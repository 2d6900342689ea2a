/* Runs one incident twice: with the advice of `malachi`, and with a plain restart. */
import { cpSync, globSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { controlsOf } from './advice/controls.ts';
import { DIAGNOSE } from './advice/decide.ts';
import { Operator, type Controls } from './advice/follow.ts';
import { copyVolumes, saveFixture, versionOf } from './fixture.ts';
import type { Incident } from './incidents/incidents.ts';
import { emptyHistory, Scene, type History } from './incidents/scene.ts';
import type { StartingPoint } from './incidents/starting-points.ts';
import { valueOf } from './ledger.ts';
import { Cluster } from './server/cluster.ts';
import type { Outcome, Row } from './table.ts';
import { verify, verifyAftermath } from './verify.ts';
import { messageOf, PATIENCE_MS, untilClear } from './waiting.ts';

/** Covers a failover and two passes of the server's healing, which runs every five seconds. */
const PLAIN_RESTART_PATIENCE_MS = 12_000;

export class Drill {
  readonly #release: string;
  readonly #scratch: string;
  readonly #built = new Map<StartingPoint, History>();

  constructor(release: string, scratch: string) {
    this.#release = release;
    this.#scratch = scratch;
  }

  /**
   * Throws if the incident itself cannot be staged.
   * @param evidence gets the fixture, the operator's transcript and the nodes' output.
   */
  async run(incident: Incident, evidence: string): Promise<Row> {
    const history = structuredClone(await this.#build(incident.from));
    let atIncident: History;
    let recovery: Pick<Row, 'advised' | 'commands'>;
    {
      await using cluster = this.#cluster(incident.from, join(this.#scratch, incident.from.name));
      const scene = new Scene(cluster, history);
      try {
        await incident.cause(scene);
        saveFixture(scene, incident, versionOf(this.#release), evidence);
        atIncident = structuredClone(history);
        recovery = await followAdvice(scene, incident, join(evidence, 'transcript.txt'));
      } finally {
        for (const log of globSync('*.log', { cwd: join(cluster.directory, 'server') }))
          cpSync(join(cluster.directory, 'server', log), join(evidence, 'server', log));
      }
    }
    await using cluster = this.#cluster(incident.from, evidence);
    const plainRestart = await restart(new Scene(cluster, atIncident), incident);
    return { incident: incident.name, ...recovery, plainRestart };
  }

  /** Copies the volumes and the nodes' output, which show why an incident was not staged. */
  saveLastCluster(to: string): void {
    cpSync(join(this.#scratch, 'cluster'), to, { recursive: true });
  }

  async #build(point: StartingPoint): Promise<History> {
    const known = this.#built.get(point);
    if (known) return known;
    const history = emptyHistory();
    await using cluster = this.#cluster(point);
    await point.build(new Scene(cluster, history));
    copyVolumes(cluster.directory, join(this.#scratch, point.name));
    this.#built.set(point, history);
    return history;
  }

  /** A stopped cluster on a copy of the volumes in `source`, or on empty volumes. */
  #cluster({ members, settings }: StartingPoint, source?: string): Cluster {
    const directory = join(this.#scratch, 'cluster');
    rmSync(directory, { recursive: true, force: true });
    if (source !== undefined) copyVolumes(source, directory);
    return new Cluster(this.#release, directory, members, settings);
  }
}

async function followAdvice(scene: Scene, incident: Incident, transcript: string) {
  const controls = controlsOf(scene, transcript);
  const { destroys, answer } = incident;
  const mayAcceptLoss = destroys !== undefined || answer !== undefined;
  const operator = new Operator(controls, { mayAcceptLoss, answer });
  const advised = await outcomeOf(scene, incident, [
    () => operator.recover().then(() => checkBackups(scene)),
    () => verify(scene, incident, PATIENCE_MS),
    () => untilClear(() => checkHealth(scene, controls)),
    () => verifyAftermath(scene, incident, PATIENCE_MS),
  ]);
  return { advised, commands: operator.commands.length + 1 };
}

function restart(scene: Scene, incident: Incident): Promise<Outcome> {
  scene.cluster.start(scene.cluster.members);
  return outcomeOf(scene, incident, [
    () => verify(scene, incident, PLAIN_RESTART_PATIENCE_MS),
    () => verifyAftermath(scene, incident, PLAIN_RESTART_PATIENCE_MS),
  ]);
}

async function outcomeOf(
  { history }: Scene,
  { destroys }: Incident,
  stages: readonly (() => Promise<string[]>)[],
): Promise<Outcome> {
  for (const stage of stages) {
    const problems = await stage().catch((error: unknown) => [messageOf(error)]);
    if (problems.length > 0) return { problems };
  }
  if (destroys === undefined) return { problems: [] };
  const destroyed = [...history.ledger.keys()].filter(
    (key) => history.ledger.get(key) === 'destroyed',
  );
  const loss = destroys === 'records' ? `the record ${destroyed.join(', ')}` : 'the old Raft state';
  return { problems: [], loss };
}

function checkBackups({ cluster, history }: Scene): string[] {
  if (history.overrun.length === 0) return [];
  const backups = globSync('**', { cwd: cluster.directory, exclude: ['v/*/log', 'server'] })
    .map((name) => join(cluster.directory, name))
    .filter((path) => statSync(path).isFile())
    .map((path) => readFileSync(path));
  const unsaved = history.overrun.filter(
    (key) => !backups.some((bytes) => bytes.includes(valueOf(key))),
  );
  return unsaved.length > 0 ? [`${unsaved.length} records of the overrun have no backup`] : [];
}

async function checkHealth(scene: Scene, controls: Controls): Promise<string[]> {
  const { status, stdout } = await controls.run(`${DIAGNOSE} --running`);
  // An active copy that has missed a write stays behind while its topic is idle.
  if (stdout.includes('will catch up with the next writes')) await scene.writeToAll(1);
  return status === 0 ? [] : [`the final check exits ${status}: ${stdout.split('\n\n')[0]}`];
}
