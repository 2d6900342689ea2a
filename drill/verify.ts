/* Checks a started cluster as its clients would. */
import { START } from './client/requests.ts';
import type { Incident } from './incidents/incidents.ts';
import { READER, TOPICS, type Scene } from './incidents/scene.ts';
import { audit, keysOf } from './ledger.ts';
import { messageOf, untilClear } from './waiting.ts';

type TopicCheck = (scene: Scene, topic: string) => Promise<string[]>;

/**
 * Returns the problems of the first stage that has any.
 * @param patienceMs how long each stage may fail while the server recovers.
 */
export async function verify(scene: Scene, incident: Incident, patienceMs: number) {
  const { cluster } = scene;
  const onTopics = (check: TopicCheck) => async () => {
    const checks = TOPICS.map((topic) => untilClear(() => check(scene, topic), patienceMs));
    return (await Promise.all(checks)).flat();
  };
  const logins = () => untilClear(() => checkLogin(scene), patienceMs);
  const stages = [
    () => cluster.awaitReady(cluster.members),
    // Reading comes first, because a write can reveal records that were hidden until then.
    onTopics(checkRead),
    onTopics(checkWrite),
    onTopics(checkRead),
    onTopics(checkGroup),
    ...(incident.destroys === 'raft_state' ? [] : [logins]),
  ];
  for (const stage of stages) {
    const problems = await stage();
    if (problems.length > 0) return problems;
  }
  return [];
}

/** Lets the incident's later event happen, and reads every topic again. */
export async function verifyAftermath(scene: Scene, incident: Incident, patienceMs: number) {
  if (!incident.aftermath) return [];
  await incident.aftermath(scene);
  const readAll = async () =>
    (await Promise.all(TOPICS.map((one) => checkRead(scene, one)))).flat();
  return (await untilClear(readAll, patienceMs)).map((problem) => `later, ${problem}`);
}

const failure = (what: string) => (error: unknown) => [`${what} (${messageOf(error)})`];

const checkRead: TopicCheck = ({ client }, topic) =>
  client
    .read(topic)
    .then(({ records }) => audit(client.ledger, topic, records), failure(`${topic}: unreadable`));

const checkWrite: TopicCheck = ({ client }, topic) =>
  client.writeBatch(topic).then(() => [], failure(`${topic}: refuses writes`));

/** The group must get the records that were written after the recovery. */
const checkGroup: TopicCheck = async ({ client, history }, topic) => {
  const group = history.groups.get(topic);
  if (group === undefined) return [];
  const newest = keysOf(history.ledger, topic, 'acknowledged').at(-1);
  return client
    .read(topic, START.committedBy(group))
    .then(
      ({ records }) =>
        records.some(({ key }) => key === newest) ? [] : [`${group} skips records`],
      failure(`${group} cannot resume`),
    );
};

async function checkLogin({ client, cluster }: Scene): Promise<string[]> {
  try {
    for (const node of cluster.members) (await client.connect(node, READER))[Symbol.dispose]();
    return [];
  } catch (error) {
    return failure(`${READER.user} cannot log in`)(error);
  }
}
