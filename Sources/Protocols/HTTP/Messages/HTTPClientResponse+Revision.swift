extension HTTPClientResponse {
    /// The revision in the header `ETag`.
    public var revision: UInt64? { headers.first("etag").flatMap { UInt64($0.filter { $0 != "\"" }) } }
}
