import API
import HTTP
public import StateMachine

/// Encodes and parses `session:///{name}` and `heap:///{heap}`, whose names are percent-encoded.
public enum ResourceURI {
    public static func text(_ resource: Resource) -> String {
        let scheme =
            switch resource.kind {
            case .session: "session"
            case .heap: "heap"
            }
        return "\(scheme):///\(RequestTarget.percentEncoded(resource.name))"
    }

    /// - Returns: `nil` for any other URI.
    public static func resource(_ text: String) -> Resource? {
        for (kind, prefix) in [(Resource.Kind.session, "session:///"), (.heap, "heap:///")] where text.hasPrefix(prefix)
        {
            let encoded = Array(text.utf8.dropFirst(prefix.utf8.count))
            guard let name = RequestTarget.percentDecoded(encoded[...]) else { return nil }
            do {
                try Name.validate(name)
            } catch {
                return nil
            }
            return Resource(kind, name)
        }
        return nil
    }

    /// - Throws: for a pattern, or a URI that cannot name a resource, since it would never change; and for a resource that the
    ///   caller may not read.
    static func checkSubscription(to uri: String, _ context: RequestContext) throws(RPCError) {
        let isPattern = uri.utf8.contains { "*{}".utf8.contains($0) }
        if !isPattern, let resource = resource(uri) {
            do throws(Forbidden) {
                return try context.caller.requireRead(resource.kind == .session ? .sessions : .heaps, resource.name)
            } catch {
                throw .forbidden(error.description, context.revision)
            }
        }
        throw .invalidParams(
            """
            cannot subscribe to `\(uri.prefix(100))`: use session:///{name} or heap:///{heap} with one \
            percent-encoded name; created and deleted resources are reported as notifications/resources/list_changed
            """)
    }
}
