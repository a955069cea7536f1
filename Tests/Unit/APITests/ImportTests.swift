import Export
import Raft
import Testing

@testable import HTTP

/// Import and export against the API, where the first response to every request is lost.
@Suite struct ImportTests {
    private final class RetryingCluster: Cluster, ExportOutput {
        var world = APIWorld()
        var output: [UInt8] = []
        /// Runs once, before the first request whose target ends with the text.
        var race: (target: String, write: String)?
        private var spooled: [UInt8] = []

        init() { world.upgrade(to: .v8) }

        func send(_ requests: [HTTPClientRequest]) throws -> [HTTPClientResponse] {
            try requests.map { request in
                if let race, request.target.hasSuffix(race.target) {
                    self.race = nil
                    _ = try world.ask("POST /v1/sessions/c", race.write, [])
                }
                let line = "\("\(request.method)".uppercased()) \(request.target)"
                let body = request.body.isEmpty ? nil : String(decoding: request.body, as: UTF8.self)
                let fields = request.headers.filter { $0.name != "Content-Type" }.map { "\($0.name): \($0.value)" }
                _ = try world.ask(line, body, fields)
                let response = try world.ask(line, body, fields)
                return HTTPClientResponse(
                    status: response.status, headers: HTTPHeaders(bytes: [], fields: []), body: response.body,
                    keepAlive: true)
            }
        }

        func write(_ bytes: [UInt8]) { output += bytes }
        func spool(_ bytes: [UInt8]) { spooled += bytes }
        func store(_: [UInt8]) -> Range<UInt64> { preconditionFailure("only exports from backups store chunks") }
        func load(_: Range<UInt64>) -> [UInt8] { [] }
        func warn(_: String) {}

        func endSpool(isKept: Bool) {
            if isKept { output += spooled }
            spooled = []
        }
    }

    private static let file = """
        {"type":"header","format":"raftd-export","version":1}
        {"type":"session","session":"c","first_index":0,"entries":2,"changed_at":"2020-01-03T00:00:00.000Z","state":{}}
        {"type":"entry","session":"c","index":0,"timestamp":"2020-01-01T00:00:00.000Z","data":"old"}
        {"type":"entry","session":"c","index":1,"timestamp":"2020-01-02T00:00:00.000Z","data":"old"}
        {"type":"end","complete":true}

        """
    private static let rewrite = #"{"truncate":0,"append":[{"data":"new"},{"data":"new"}],"set":{"by":"other"}}"#
    private let cluster = RetryingCluster()

    private func importFile(_ existing: Import.Existing = .report) throws -> Import {
        var input: [UInt8]? = Array(Self.file.utf8)
        var reader = ExportReader(Selection(), newPrefix: nil) { input.take() }
        let job = Import(to: cluster, existing: existing, runID: "run") { _ in }
        try job.run(&reader)
        return job
    }

    private func export() throws -> String {
        var selection = Selection()
        selection.includesKeys = false
        let writer = ExportWriter(cluster, spoolBytes: 1)
        try ClusterExport(selection, of: cluster, to: writer).run()
        try writer.finish()
        return String(decoding: cluster.output, as: UTF8.self)
    }

    @Test func retriesImportALogOnce() throws {
        #expect(try importFile().imported.entries == 2)
        #expect(try importFile().unchanged == 1)
        #expect(try export() == Self.file)
    }

    @Test(arguments: [false, true]) func aLogThatAppearsMeanwhileIsReplacedOnlyOnRequest(overwrites: Bool) throws {
        cluster.race = ("/stage", Self.rewrite)
        #expect(try importFile(overwrites ? .overwrite : .report).differing == (overwrites ? 0 : 1))
        let exported = try export()
        #expect(overwrites ? exported == Self.file : !exported.contains("old"))
    }

    @Test func aLogThatIsRewrittenAfterItsSummaryIsReadAgain() throws {
        _ = try importFile()
        cluster.race = ("/entries?limit=2", Self.rewrite)
        let exported = try export()
        #expect(exported.contains(#""state":{"by":"other"}"#) && !exported.contains("old"))
    }
}
