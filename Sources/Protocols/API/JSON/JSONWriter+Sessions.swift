public import Bytes
public import StateMachine

/// Writes the members that describe a session log, for REST and MCP.
extension JSONWriter {
    public mutating func pairs(of summary: SessionSummary) {
        pair("first_index", summary.indexes.lowerBound)
        pair("next_index", summary.indexes.upperBound)
        pair("latest", summary.latest) { latest, json in
            json.object { json in
                json.pair("output_heap", utf8: latest.outputHeap)
                json.key("timestamp")
                json.value(unixMilliseconds: latest.timestamp)
            }
        }
        pair("forked_from", summary.origin) { origin, json in json.object { $0.pairs(of: origin) } }
        pairs(ofRevision: summary)
        pair("changed_at", summary.changedAt) { time, json in json.value(unixMilliseconds: time) }
        pair("ttl", optionalMilliseconds: summary.ttl)
        pair("expires_in", optionalMilliseconds: summary.remaining)
        pair("closed", summary.status.closure) { closure, json in
            json.object { json in
                json.pair("reason", optional: closure.reason)
                json.pair("stopped", closure.isStopped)
            }
        }
        pair("writer", summary.status.writer) { writer, json in
            json.object { json in
                json.pair("token", writer.token)
                json.pair("lost", summary.isWriterLost)
            }
        }
        pair("size", UInt64(summary.size))
        if let state = summary.state { pair(state: state) }
    }

    public mutating func pairs(of written: SessionWritten) {
        pair("revision", written.revision)
        pair("epoch", written.epoch)
        pair("next_index", written.next)
        pair("created", written.isCreated)
        key(constant: "changed_at")
        value(unixMilliseconds: written.changedAt)
    }

    /// Writes the session that a log was forked from, and the last index that they share.
    mutating func pairs(of origin: SessionOrigin) {
        pair("session", utf8: origin.session)
        pair("through", origin.last)
    }

    /// Writes `revision` and `epoch`, which are null without a log.
    mutating func pairs(ofRevision summary: SessionSummary?) {
        pair("revision", summary?.revision) { $1.value($0) }
        pair("epoch", summary?.epoch) { $1.value($0) }
    }

    mutating func pair(state: SessionState?) {
        pair("state", state) { state, json in
            json.beginObject()
            state.forEach { name, value in
                json.key(String(decoding: name, as: UTF8.self))
                json.value(json: Array(value))
            }
            json.endObject()
        }
    }

    /// Writes a value, or null.
    mutating func pair<Value>(_ name: StaticString, _ value: Value?, _ write: (Value, inout JSONWriter) -> Void) {
        key(constant: name)
        if let value { write(value, &self) } else { null() }
    }

    private mutating func pair(_ name: StaticString, optionalMilliseconds milliseconds: UInt64?) {
        if let milliseconds { return pair(name, milliseconds: milliseconds) }
        key(constant: name)
        null()
    }
}
