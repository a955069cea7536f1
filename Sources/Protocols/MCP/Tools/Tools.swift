import API
import Bytes
import StateMachine

/// The tools of this server: one row a tool.
extension Tool {
    static let all: [Tool] = table

    /// Not optimized: it runs once, and large literals are slow to optimize.
    @_optimize(none)
    private static var table: [Tool] {
        [
            // Session logs
            Tool(
                "list_sessions", "List session logs", .none, [.prefix, .listOrder, .limit, .cursor],
                returns: Schema.page("sessions", of: Schema.text), SessionTools.list,
                "Lists the names of all session logs, in byte order or by last change. Pass `next_cursor` back as `cursor` for the next page."
            ),
            Tool(
                "list_session_snapshots", "Read a session log", .none, [.session, .order, .fields, .limit, .cursor],
                returns: Schema.page("entries", of: Schema.entry, hint: true), SessionTools.entries,
                """
                Lists the entries of a session log: which code ran, from which heap snapshot (`input_heap`) to which \
                (`output_heap`), or messages (`data`). Oldest first; set `order` to `desc` for newest first. Use \
                `fields` to omit what you do not need, such as long code. Pass `next_cursor` back as `cursor` for the \
                next page.
                """),
            Tool(
                "get_latest_session_entry", "Read the latest entry", .none, [.session, .fields], returns: Schema.entry,
                SessionTools.latest,
                "Returns the newest entry of a session log. Resume from the snapshot in its `output_heap`."),
            Tool(
                "append_session_entry", "Append to a session log", .appends,
                [.session, .inputHeap, .outputHeap, .outputFS, .code, .meta, .newTags, .expectedHead, .expectedIndex],
                returns: Schema.object(
                    ["index": Schema.count, "revision": Schema.count, "created": ["type": "boolean"]],
                    required: ["index", "revision"]),
                SessionTools.append,
                """
                Records a step that already ran; it runs nothing. Returns the new entry's index, and `created` if it \
                started the session. To append only if nobody else has, pass the index that the entry must get as \
                `expected_index`, or the `output_heap` of the latest entry you know as `expected_head` (null for an \
                empty session). If the outcome is unknown, retry with the same `idempotency_key`.
                """),
            Tool(
                "fork_session", "Fork a session log", .creates, [.from, .to, .through],
                returns: Schema.object(
                    ["outcome": ["type": "string", "enum": .array(SessionOutcome.forkTexts.map(JSONValue.string))]],
                    required: ["outcome"]),
                SessionTools.fork,
                """
                Copies the session `from` to a new, independent session `to`: all entries, or those up to and \
                including `through`, to try an alternative from that step. Changes nothing if `to` exists \
                (`target_exists`), `from` has no entries (`source_empty`), or the entry does not exist \
                (`entry_missing`).
                """),
            Tool(
                "trim_session", "Drop old entries", .replaces, [.namedSession, .before],
                returns: Schema.object(["removed": Schema.count], required: ["removed"]), SessionTools.trim,
                "Permanently deletes a session log's entries before an index. The rest keep their indexes."),
            Tool(
                "get_session", "Read the state of a session log", .none, [.session], returns: Schema.session,
                ConversationTools.get,
                "Returns the state, revision, TTL and indexes of a session log, without its entries."),
            Tool(
                "search_sessions", "Search conversations", .none, [.searchedText, .match, .prefix, .limit, .cursor],
                returns: Schema.page("matches", of: Schema.match), ConversationTools.search,
                """
                Finds the entries that contain a text, to recall earlier conversations; the newest first. A page may \
                be empty before the end: pass `next_cursor` back as `cursor` until it is absent.
                """),
            Tool(
                "write_session", "Write to a conversation", .rewrites,
                [.session, .append, .truncate, .set, .unset, .sessionTTL, .expectedRevision],
                returns: Schema.object(
                    [
                        "revision": Schema.count, "epoch": Schema.count, "next_index": Schema.count,
                        "created": ["type": "boolean"], "changed_at": Schema.text,
                    ], required: ["revision", "epoch", "next_index", "created", "changed_at"]),
                ConversationTools.write,
                """
                Atomically truncates a session log, appends JSON messages, and updates its state and TTL. Creates the \
                log if needed. To write only if nobody else has, pass the revision that you read as \
                `expected_revision`.
                """),
            Tool(
                "delete_sessions", "Delete session logs", .replaces,
                [.deletedSession, .deletedPrefix, .expectedRevision],
                returns: Schema.object(
                    ["deleted": Schema.count, "more": ["type": "boolean"]], required: ["deleted", "more"]),
                ConversationTools.delete,
                """
                Permanently deletes one session log, or those whose names begin with `prefix`. While `more` is true, call it again \
                with a new `idempotency_key`.
                """),

            // Keys
            Tool(
                "list_keys", "List keys", .none, [.prefix, .limit, .cursor],
                returns: Schema.page("entries", of: Schema.keyValue(["key": Schema.text])), KeyTools.list,
                "Lists keys and their values, in byte order. Pass `next_cursor` back as `cursor` for the next page."),
            Tool(
                "get_key", "Read a key", .none, [.key], returns: Schema.keyValue([:]), KeyTools.get,
                "Returns the value of a key, and the revision of its last change."),
            Tool(
                "put_key", "Write a key", .replaces, [.key, .value, .expectedRevision],
                returns: Schema.object(
                    ["revision": Schema.count, "created": ["type": "boolean"]], required: ["revision", "created"]),
                KeyTools.put,
                """
                Sets the value of a key, shared by all clients. For compare-and-swap, pass the revision that you read \
                as `expected_revision`.
                """),
            Tool(
                "delete_key", "Delete a key", .replaces, [.key, .expectedRevision],
                returns: Schema.object(["deleted": ["type": "boolean"]], required: ["deleted"]), KeyTools.delete,
                "Deletes a key. `deleted` is false if it was absent."),

            // Leases
            Tool(
                "get_lease", "See who holds a lease", .none, [.leaseName],
                returns: Schema.object(
                    ["owner": Schema.text, "value": Schema.text, "token": Schema.count, "ttl": ["type": "number"]],
                    required: ["owner", "value", "token", "ttl"]),
                LeaseTools.get, "Returns the owner, value, token and TTL of a lease."),
            Tool(
                "acquire_lease", "Acquire a lease", .creates, [.leaseName, .owner, .ttl, .leaseValue],
                returns: Schema.grant, LeaseTools.acquire,
                """
                Claims something exclusively, such as a task. Fails if another owner holds the lease. Renew it within \
                `ttl` seconds, or it expires and others can acquire it. Pass `if_lease` with your writes.
                """),
            Tool(
                "renew_lease", "Renew a lease", .extends, [.leaseName, .leaseToken], returns: Schema.grant,
                LeaseTools.renew,
                "Restarts the `ttl` of a lease you hold. If this fails, you have lost the lease: stop work."),
            Tool(
                "release_lease", "Release a lease", .replaces, [.leaseName, .leaseToken], returns: Schema.done,
                LeaseTools.release, "Releases a lease you hold, so others need not wait for its expiry."),

            // Tags of heap snapshots
            Tool(
                "get_heap_tags", "Read the tags of a heap", .none, [.heap],
                returns: Schema.object(["tags": Schema.tags], required: ["tags"]), HeapTools.tags,
                "Returns the tags of a heap snapshot; empty if it was never tagged."),
            Tool(
                "set_heap_tags", "Replace the tags of a heap", .replaces,
                [.heap, .tags("The heap's new tags, with string values.")],
                returns: Schema.done, HeapTools.replace,
                "Replaces all tags of a heap with these. To change only some, use merge_heap_tags."),
            Tool(
                "merge_heap_tags", "Change some tags of a heap", .replaces,
                [
                    .heap,
                    .tags("Tags to set, with string values; null removes one."),
                ], returns: Schema.object(["tags": Schema.tags], required: ["tags"]), HeapTools.merge,
                """
                Sets the given tags of a heap and keeps all others; a null value removes a tag. Safe with concurrent \
                merges. Returns all of the heap's resulting tags.
                """),
            Tool(
                "delete_heap_tags", "Delete tags of a heap", .replaces, [.heap, .keys], returns: Schema.done,
                HeapTools.delete, "Removes the tags named in `keys` from a heap, or all tags without `keys`."),
            Tool(
                "query_heaps_by_tags", "Find heaps by their tags", .none,
                [
                    .tags("Tags that must all match, with string values."), .limit, .cursor,
                ],
                returns: Schema.page(
                    "results",
                    of: Schema.object(["heap": Schema.text, "tags": Schema.tags], required: ["heap", "tags"])),
                HeapTools.query,
                """
                Finds the heaps that have all of the given tags with exactly these values. A page may be short or \
                empty before the end: pass `next_cursor` back as `cursor` until it is absent.
                """),

            // Contents of heaps
            Tool(
                "write_heap", "Write the contents of a heap", .replaces,
                [.heap, .text, .base64, .mimeType, .expectedRevision],
                returns: Schema.object(
                    ["revision": Schema.count, "size": Schema.count, "digest": Schema.text],
                    required: ["revision", "size", "digest"]),
                ContentsTools.write,
                "Stores `text` or `base64`, up to 1 MiB, as the contents of a heap, replacing any others. Tags are kept."
            ),
            Tool(
                "read_heap", "Read the contents of a heap", .none, [.heap, .offset, .length],
                returns: Schema.object(
                    [
                        "text": Schema.text, "base64": Schema.text, "size": Schema.count,
                        "digest": Schema.optional(Schema.text), "type": Schema.text, "revision": Schema.count,
                        "next_offset": Schema.count,
                    ], required: ["size", "type", "revision"]),
                ContentsTools.read,
                """
                Returns bytes of a heap as `text`, or else as `base64`, and its total `size`. Pass `next_offset` back \
                as `offset` for more; if `revision` changes, the heap was rewritten between reads.
                """),
        ]
    }
}
