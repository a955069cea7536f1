import HTTP
import Testing

@Suite struct QueryScanTests {
    @Test func escapesDoNotMoveTheOtherParameters() {
        let query = QueryParameters(Array("?a%3D=%26+&&b&c=d=".utf8).dropFirst())
        let pairs = query?.parameters.map { [$0.name, $0.value].map { String(decoding: $0, as: UTF8.self) } }
        #expect(pairs == [["a=", "& "], ["b", ""], ["c", "d="]])
    }

    /// All queries of up to four pieces.
    @Test func theScanAgreesWithTheParser() {
        let pieces = ["name", "n", "ame", "%6E", "%", "%2", "&", "=", "%26", "%3D", "+"].map { Array($0.utf8) }
        var queries: [[UInt8]] = [[]]
        for _ in 0..<4 {
            queries = queries.flatMap { query in pieces.map { query + $0 } }
            let differing = queries.filter {
                QueryParameters.contains(pieces[0], in: $0[...]) != (QueryParameters($0[...])?.first("name") != nil)
            }
            #expect(differing.map { String(decoding: $0, as: UTF8.self) } == [])
        }
    }
}
