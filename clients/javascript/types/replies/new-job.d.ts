export function fits(text: string, bytes: number): boolean;
/** What `Queue.job` returns. Pass it as the option `job` of a reply's `start`. */
export class NewJob {
    /** @param {string} queue @param {unknown} data @param {NewJobOptions} options */
    constructor(queue: string, data: unknown, { id, delay }: NewJobOptions);
    _queue: string;
    _id: string | undefined;
    _text: string;
    _delay: number;
    /** @param {string} id @param {object} reply Its link, as in docs/reference/jobs.md. */
    _writes(id: string, reply: object): ({
        put: string;
        value: string;
        delete?: undefined;
    } | {
        delete: string;
        put?: undefined;
        value?: undefined;
    })[];
}
export type NewJobOptions = {
    id?: string;
    delay?: number;
};
