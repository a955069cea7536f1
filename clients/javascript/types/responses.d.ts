/** @param {import("./transport.js").Request} request @param {Answer} answer @returns {Origin} */
export function originOf({ method, expects, about }: import("./transport.js").Request, answer: Answer): Origin;
/**
 * What an unexpected response says, for a message.
 * @param {Answer} answer
 */
export function describe({ status, headers, code, failure }: Answer): string;
export type Answer = import("./wire.js").Answer;
export type Resource = {
    kind: "key" | "session" | "heap" | "lease";
    name: string;
};
/**
 * The body of a successful response: a value or a heap, an event
 *   stream, or a JSON object with these members, of which the first is the payload.
 */
export type Expectation = "bytes" | "events" | string[];
/**
 * A plausible response is accepted only from an address that is
 *   known to be a client port.
 */
export type Origin = "genuine" | "plausible" | "foreign";
