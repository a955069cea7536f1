import Bytes
import HTTP
import Load

/// The session logs and heap tags of load tests in a cluster. They are recognized by name and contents, so that no
/// other data is deleted.
final class BenchSessions: BenchData {
    /// An append that has timed out can still commit, so the data is listed again after each pass.
    private static let maximumPasses: Int = 5
    /// No request deletes the tags of several heaps, so the deletes are concurrent.
    private static let deletingConnections: Int = 64

    let checkedKinds: [Discrepancies.Kind] = Discrepancies.Kind.allCases
    let cleanupCommand: String = "raftctl bench --workload sessions --cleanup --count 0"

    private let client: ClusterClient
    private let workload: SessionWorkload
    private var deletedLogs: Int = 0
    private var deletedHeaps: Int = 0
    private var isDeleted: Bool = false

    init(client: ClusterClient, plan: LoadPlan) {
        self.client = client
        workload = SessionWorkload(plan: plan, run: SessionRun(id: .random(in: 0 ... .max)))
    }

    var highestRevision: UInt64 { workload.highestRevision }

    /// Until a deletion has finished, all data of this run counts as left.
    var tallies: [Tally] {
        let names = "under \(workload.run.prefix)"
        return [
            Tally(noun: "log", deleted: deletedLogs, left: isDeleted ? 0 : workload.writtenLogs.count, names: names),
            Tally(noun: "heap", deleted: deletedHeaps, left: isDeleted ? 0 : workload.taggedHeapCount, names: names),
        ]
    }

    /// - Throws: if the token may not list the data, which then could be neither verified nor deleted.
    func prepare() throws -> any Workload {
        for list in [logs(under: workload.run.prefix), heaps(under: workload.run.prefix)] {
            _ = try list.page(after: nil, on: client)
        }
        return workload
    }

    func compare(_ node: NodeReader) -> Discrepancies? {
        var check = SessionCheck(workload)
        let written = workload.writtenLogs
        let paths = written.map(workload.path(ofLog:))
        guard node.read(paths, member: "entries", { check.add(entries: $1, ofLog: written[$0]) }) else { return nil }
        let heaps = heaps(under: workload.run.prefix)
        guard node.read([heaps.target], member: heaps.member, { check.add(heaps: $1) }) else { return nil }
        return check.discrepancies
    }

    func delete(includingEarlierRuns: Bool) throws {
        let prefix = includingEarlierRuns ? SessionRun.commonPrefix : workload.run.prefix
        for _ in 0..<Self.maximumPasses {
            let hadLogs = try delete(logs(under: prefix), Self.deletion(ofLog:), counting: &deletedLogs)
            let hadHeaps = try delete(heaps(under: prefix), Self.deletion(ofHeap:), counting: &deletedHeaps)
            isDeleted = !hadLogs && !hadHeaps
            if isDeleted { return }
        }
        throw ToolFailure("another load test is still writing them")
    }

    private func logs(under prefix: String) -> PagedList {
        let target = "/v1/sessions?detail=true&prefix=\(RequestTarget.percentEncoded(prefix.utf8))"
        return PagedList(target: target, member: "sessions", isStale: false)
    }

    private func heaps(under prefix: String) -> PagedList {
        let target = "/v1/heaps?prefix=\(RequestTarget.percentEncoded(prefix.utf8))"
        return PagedList(target: target, member: "results", isStale: false)
    }

    private static func deletion(ofLog item: JSONObject) -> HTTPClientRequest? {
        guard let name = item["name"]?.string, SessionRun(owning: name)?.owns(log: item) == true,
            let revision = item["revision"]?.uint64
        else { return nil }
        return HTTPClientRequest(.delete, APIPath.session(name), headers: [HTTPHeader("If-Match", "\"\(revision)\"")])
    }

    private static func deletion(ofHeap item: JSONObject) -> HTTPClientRequest? {
        guard let name = item["heap"]?.string, SessionRun(owning: name)?.sequence(ofTagged: item) != nil else {
            return nil
        }
        return HTTPClientRequest(.delete, APIPath.heap(name) + "/tags")
    }

    /// Sends the deletion of each listed item that has one.
    /// - Returns: false if none has.
    private func delete(
        _ list: PagedList, _ deletion: (JSONObject) -> HTTPClientRequest?, counting count: inout Int
    ) throws -> Bool {
        var hasFound = false
        var after: String?
        repeat {
            let page = try list.page(after: after, on: client)
            let requests = page.items.compactMap { $0.object.flatMap(deletion) }
            hasFound = hasFound || !requests.isEmpty
            try send(requests, counting: &count)
            StandardIO.progress("\(count) deleted")
            after = page.next
        } while after != nil
        return hasFound
    }

    /// Sends deletes concurrently to one node. After a failure, a single request finds a working node or throws.
    private func send(_ requests: [HTTPClientRequest], counting count: inout Int) throws {
        var pending = requests
        while !pending.isEmpty {
            if let address = try client.findClientAddresses().first {
                let answers = client.nodes.ask(
                    pending.map { (address, $0) }, timeoutMilliseconds: 10_000, connections: Self.deletingConnections)
                pending = zip(pending, answers).compactMap { request, answer in
                    guard case .success(let response) = answer, response.status == .ok else { return request }
                    count += 1
                    return nil
                }
            }
            guard let request = pending.popLast() else { return }
            client.forgetClientAddresses()
            let response = try client.send(request, effect: .once)
            // The log has changed since it was listed, so the next pass decides.
            if response.status == .preconditionFailed { continue }
            _ = try response.document()
            count += 1
        }
    }
}
