/** @param {import("./transport.js").Request} request @param {Answer} answer */
export function isExpected({ expects, about }: import("./transport.js").Request, answer: Answer): boolean;
/**
 * Whether a proxy in front of a node may have rejected the request.
 * @param {Answer} answer
 */
export function isErrorPage({ isFromNode, status, code }: Answer): boolean;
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
 *   stream, or a JSON object with these members.
 */
export type Expectation = "bytes" | "events" | string[];
