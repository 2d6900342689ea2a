/** An order to stop nodes, or to leave them all stopped. A condition such as "before you stop a node" is none. */
const STOP_ORDER =
  /(?<!before you |not |nodes to )\bstop (?:the|that|this|those|these|all|every|only|any)(?: \w+)? (?:nodes?|cluster|peers?|process)\b|\bnodes? must be stopped|(?:make sure|check) that the nodes? (?:is|are) stopped|keep the nodes stopped|with the nodes stopped|do not start the nodes/i;

/** Returns the first such order in a text, however it is wrapped; `null` if there is none. */
export function stopOrderIn(text: string): string | null {
  return STOP_ORDER.exec(text.replace(/\s+/g, ' '))?.[0] ?? null;
}
