import Bytes

/// A member of an error's body beside `error` and `code`, so that no client needs to parse the message.
public enum ErrorField: Sendable, Hashable {
    /// The exceeded limit in bytes, and the node's option that sets it.
    case limit(UInt64, option: String? = nil)
    /// The kind of access rule that the caller lacks.
    case resource(String)
    /// The port that has no such route.
    case port(String)

    func write(to json: inout JSONWriter) {
        switch self {
        case .limit(let bytes, let option):
            json.key("limit")
            json.value(bytes)
            guard let option else { return }
            json.key("option")
            json.value(option)
        case .resource(let name):
            json.key("resource")
            json.value(name)
        case .port(let name):
            json.key("port")
            json.value(name)
        }
    }
}
