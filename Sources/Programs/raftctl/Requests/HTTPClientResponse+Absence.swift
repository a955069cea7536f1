import HTTP

extension HTTPClientResponse {
    /// True if raftd itself says that this very thing does not exist.
    /// - Throws: for any other 404, such as that of a cluster port or of another web server.
    func confirms(_ absence: Absence) throws(ToolFailure) -> Bool {
        guard status == .notFound else { return false }
        let error = ServerError(self)
        if let value = headers.first(Absence.headerName) {
            if value == absence.header.value { return true }
        } else if absence.kind.messagesWithoutHeader.contains(error.message) {
            return true
        }
        throw ToolFailure(
            """
            the 404 is not raftd's response about this \(absence.kind.rawValue) (\(error.message)): check that the client \
            addresses in `raftctl status` lead to raftd's client ports
            """)
    }
}

extension Absence.Kind {
    /// Releases before 0.5 send no header. Their messages are fixed, and differ from that of an unknown route.
    fileprivate var messagesWithoutHeader: [String] {
        switch self {
        case .key: ["the key does not exist"]
        case .heap: ["the heap does not exist", "the heap has tags, but no contents"]
        case .chunk: ["no member that answers has this chunk"]
        case .session: ["there is no such session", "the session has no entries"]
        case .lease: ["nobody holds this lease"]
        case .token: ["there is no such token"]
        }
    }
}
