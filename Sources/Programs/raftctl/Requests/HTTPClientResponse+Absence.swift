import HTTP

extension HTTPClientResponse {
    /// True if raftd itself says that this very thing does not exist.
    /// - Throws: for any other 404, such as that of a cluster port or of another web server.
    func confirms(_ absence: Absence) throws(ToolFailure) -> Bool {
        guard status == .notFound else { return false }
        if headers.first(Absence.headerName) == absence.header.value { return true }
        let error = ServerError(self)
        throw ToolFailure(
            """
            the 404 is not raftd's response about this \(absence.kind.rawValue) (\(error.message)): check that the client \
            addresses in `raftctl status` lead to raftd's client ports
            """)
    }
}
