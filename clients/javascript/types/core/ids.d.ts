/** 128 random bits in hex. */
export function uniqueId(): Promise<string>;
/** A unique name by which an operator finds this process: its host and its id, and a random suffix. */
export function processName(): Promise<string>;
