export type TopicReading =
  | { readonly kind: 'topic'; readonly body: Uint8Array }
  /** The topic does not exist, or the node cannot currently serve it. */
  | { readonly kind: 'absent' }
  /** The topic changed during every read attempt. */
  | { readonly kind: 'restless' };

/** A node API that serves topic metadata. */
export interface TopicSource {
  /** Lists all topics. @throws MalachiError on failure, or if the list may be incomplete. */
  names(): Promise<string[]>;
  read(name: string): Promise<TopicReading>;
  /** The topic's URL, for messages. */
  urlOf(name: string): string;
}
