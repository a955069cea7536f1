export namespace LOCK {
    const isWrite: boolean;
}
export const CALLS: {
    "Client.get": Call;
    "Client.put": Call;
    "Client.delete": Call;
    "Client.deletePrefix": Call;
    "Client.list": Call;
    "Client.transaction": {
        advice: string;
        /**
         * The options that it reads. `ifRevision` includes its other name, `expectedRevision`.
         */
        names: string[];
        /**
         * Those that differ from the option's usual type.
         */
        types?: Record<string, import("./arguments.js").Type> | undefined;
        /**
         * Only a read accepts a `lease` or `idempotencyKey` that is not in `names`.
         */
        isWrite?: boolean | undefined;
        /**
         * It does nothing to an absent target, so it honours `ifExists` without reading it.
         */
        neverCreates?: boolean | undefined;
    };
    "Client.watch": Call;
    "Client.feed": Call;
    "Client.lease": Call;
    "Client.holder": Call;
    "Client.holders": Call;
    "Client.sessions": Call;
    "Client.sessionDetails": Call;
    "Client.searchSessions": Call;
    "Client.deleteSessions": Call;
    "Client.heaps": Call;
    "Client.taggedHeaps": Call;
    "Client.purge": Call;
    "Session.append": Call;
    "Session.appendMessage": Call;
    "Session.write": Call;
    "Session.replace": {
        types: {
            start: import("./arguments.js").Type;
        };
        /**
         * The options that it reads. `ifRevision` includes its other name, `expectedRevision`.
         */
        names: string[];
        /**
         * Only a read accepts a `lease` or `idempotencyKey` that is not in `names`.
         */
        isWrite?: boolean | undefined;
        /**
         * It does nothing to an absent target, so it honours `ifExists` without reading it.
         */
        neverCreates?: boolean | undefined;
        /**
         * What to use instead of a rejected condition. By default, its own conditions.
         */
        advice?: string | undefined;
    };
    "Session.appendNew": Call;
    "Session.read": Call;
    "Session.follow": {
        types: {
            after: import("./arguments.js").Type;
        };
        /**
         * The options that it reads. `ifRevision` includes its other name, `expectedRevision`.
         */
        names: string[];
        /**
         * Only a read accepts a `lease` or `idempotencyKey` that is not in `names`.
         */
        isWrite?: boolean | undefined;
        /**
         * It does nothing to an absent target, so it honours `ifExists` without reading it.
         */
        neverCreates?: boolean | undefined;
        /**
         * What to use instead of a rejected condition. By default, its own conditions.
         */
        advice?: string | undefined;
    };
    "Session.writer": Call;
    "Session.stop": Call;
    "Session.close": Call;
    "Session.pop": Call;
    "Session.renew": Call;
    "Session.entries": Call;
    "Session.latest": Call;
    "Session.info": Call;
    "Session.fork": Call;
    "Session.trim": Call;
    "Session.delete": Call;
    "Heap.write": Call;
    "Heap.compose": Call;
    "Heap.info": Call;
    "Heap.stream": Call;
    "Heap.read": Call;
    "Heap.delete": Call;
    "Heap.tags": Call;
    "Heap.replaceTags": Call;
    "Heap.mergeTags": Call;
    "Reply.start": Call;
    "Reply.events": {
        types: {
            format: import("./arguments.js").Type;
        };
        /**
         * The options that it reads. `ifRevision` includes its other name, `expectedRevision`.
         */
        names: string[];
        /**
         * Only a read accepts a `lease` or `idempotencyKey` that is not in `names`.
         */
        isWrite?: boolean | undefined;
        /**
         * It does nothing to an absent target, so it honours `ifExists` without reading it.
         */
        neverCreates?: boolean | undefined;
        /**
         * What to use instead of a rejected condition. By default, its own conditions.
         */
        advice?: string | undefined;
    };
    "Reply.run": Call;
    "Queue.add": Call;
    "Queue.job": {
        names: string[];
        isWrite: boolean;
    };
    "Queue.work": {
        types: {
            leaseTtl: import("./arguments.js").Type;
            timeout: import("./arguments.js").Type;
        };
        /**
         * The options that it reads. `ifRevision` includes its other name, `expectedRevision`.
         */
        names: string[];
        /**
         * Only a read accepts a `lease` or `idempotencyKey` that is not in `names`.
         */
        isWrite?: boolean | undefined;
        /**
         * It does nothing to an absent target, so it honours `ifExists` without reading it.
         */
        neverCreates?: boolean | undefined;
        /**
         * What to use instead of a rejected condition. By default, its own conditions.
         */
        advice?: string | undefined;
    };
    "Queue.stats": Call;
    "Queue.failed": Call;
    "Queue.cancel": Call;
    "Queue.remove": Call;
    "new RaftdSessionStore": {
        names: string[];
        types: {
            prefix: import("./arguments.js").Type;
        };
        isWrite: boolean;
    };
    "RaftdSessionStore.exclusive": Call;
    "UserData.conversations": Call;
    "UserData.search": Call;
    "UserData.setTitle": Call;
    "UserData.delete": Call;
};
export type Call = {
    /**
     * The options that it reads. `ifRevision` includes its other name, `expectedRevision`.
     */
    names: string[];
    /**
     * Those that differ from the option's usual type.
     */
    types?: Record<string, import("./arguments.js").Type> | undefined;
    /**
     * Only a read accepts a `lease` or `idempotencyKey` that is not in `names`.
     */
    isWrite?: boolean | undefined;
    /**
     * It does nothing to an absent target, so it honours `ifExists` without reading it.
     */
    neverCreates?: boolean | undefined;
    /**
     * What to use instead of a rejected condition. By default, its own conditions.
     */
    advice?: string | undefined;
};
