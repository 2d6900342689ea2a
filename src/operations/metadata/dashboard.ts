import { topicNames } from '../../control-plane/node-api/lists.js';
import type { Session } from './session.js';
import type { TopicReading, TopicSource } from './topic-source.js';

/** Reads topics from a node's dashboard, which returns each topic as an atomic snapshot. */
export class Dashboard implements TopicSource {
  readonly #url: string;
  readonly #session: Session;

  constructor(url: string, session: Session) {
    this.#url = url;
    this.#session = session;
  }

  async names(): Promise<string[]> {
    // A node that is still starting returns an incomplete topic list.
    await this.#requireReady();
    const url = `${this.#url}/metrics`;
    const reply = await this.#session.get(url);
    if (reply.kind === 'refused') throw this.#session.refused(url, reply.refusal);
    return topicNames(url, reply.body);
  }

  async read(name: string): Promise<TopicReading> {
    const url = this.urlOf(name);
    const reply = await this.#session.get(url);
    if (reply.kind === 'answer') return { kind: 'topic', body: reply.body };
    if (reply.refusal.kind === 'not_found') return { kind: 'absent' };
    throw this.#session.refused(url, reply.refusal);
  }

  urlOf(name: string): string {
    return `${this.#url}/topic?name=${encodeURIComponent(name)}`;
  }

  async #requireReady(): Promise<void> {
    const url = `${this.#url}/ready`;
    const reply = await this.#session.get(url, true);
    if (reply.kind === 'refused' && reply.refusal.kind === 'unavailable') {
      throw this.#session.refused(url, reply.refusal);
    }
  }
}
