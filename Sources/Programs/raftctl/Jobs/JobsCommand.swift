import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl jobs`: the job queues, for an operator.
struct JobsCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "jobs", abstract: "Lists the job queues, and lists, shows, retries and cancels their jobs.",
        subcommands: [
            QueuesCommand.self, JobListCommand.self, JobShowCommand.self, JobRetryCommand.self, JobCancelCommand.self,
        ], defaultSubcommand: QueuesCommand.self)
}

struct QueuesCommand: ClusterCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "queues", abstract: "Lists the queues that have jobs, and counts those by state.",
        discussion: "WORKERS counts the workers that hold a job. JSON output has one object per line.")

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let counts: [String] = JobListCommand.State.allCases.map(\.rawValue) + ["workers"]
        let columns: [String] = ["QUEUE"] + counts.map { $0.uppercased() } + ["OLDEST WAIT", "LONGEST RUN"]
        let list: PagedList = PagedList(target: "/v1/queues", member: "queues", isStale: false)
        try list.show(on: client, as: cluster.output, columns: columns) { queue in
            let times: [String] = ["oldest_wait", "longest_run"].map {
                queue[$0]?.double.map(Printable.duration(seconds:)) ?? "-"
            }
            return (["name"] + counts).map(queue.cell) + times
        }
    }
}

struct JobListCommand: ClusterCommand {
    enum State: String, CaseIterable, ExpressibleByArgument {
        case waiting, delayed, running, failed
    }

    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "list", abstract: "Lists the jobs of a queue.",
        discussion: """
            AGE is the time since a job was due, started or failed. REASON is its last error. JSON output has one \
            object per line.
            """)

    @Argument(help: "The queue.")
    var queue: String

    @Option(help: "List only the jobs in this state.")
    var state: State?

    @Option(help: ArgumentHelp("List only the jobs whose IDs have this prefix.", valueName: "text"))
    var prefix: String = ""

    @Option(
        help: ArgumentHelp("The maximum number of jobs in each state. (default: 100, or all as JSON)", valueName: "n"))
    var limit: Int?

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard limit ?? 1 > 0 else { throw ValidationError("--limit must be at least 1") }
    }

    func run(on client: ClusterClient) throws {
        let isJSON: Bool = cluster.output == .json
        let filter: String = prefix.isEmpty ? "" : "&prefix=\(RequestTarget.percentEncoded(prefix.utf8))"
        var rows: [[String]] = [JobArguments.fields.map { $0.uppercased() }]
        var cut: [String] = []
        for state in state.map({ [$0] }) ?? State.allCases {
            let target: String = "\(JobArguments.jobs(of: queue))?state=\(state.rawValue)\(filter)"
            let list: PagedList = PagedList(target: target, member: "jobs", isStale: false)
            let outcome: PagedList.Outcome = try list.forEach(on: client, limit: limit ?? (isJSON ? .max : 100)) {
                job in
                if isJSON { return Console.say(job.text) }
                if let job = job.object { rows.append(JobArguments.fields.map(job.cell)) }
            }
            if outcome.isCut { cut.append(state.rawValue) }
        }
        if rows.count > 1 { Console.say(TextTable(rows).text) }
        guard !cut.isEmpty else { return }
        ListingNotice.cut("there may be more \(cut.joined(separator: ", ")) jobs: raise --limit", isExpected: isJSON)
    }
}

struct JobShowCommand: ClusterCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "show", abstract: "Prints a job with its last error and its data.",
        discussion: "Exit status 2 if there is no such job.")

    @OptionGroup var job: JobArguments
    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let (fields, json) = try job.read(on: client)
        // In JSON, a raw line break is white space.
        if cluster.output == .json { return Console.say(String(decoding: json.filter { $0 >= 0x20 }, as: UTF8.self)) }
        let rows: [[String]] = JobArguments.fields.dropLast().map { [$0, fields.cell($0)] }
        let texts: [[String]] = ["reason", "data"].map { name in
            [name, fields[name]?.string.map { ShownText.shown(Array($0.utf8), limit: .max) } ?? "-"]
        }
        Console.say(TextTable(rows + texts).text)
    }
}

struct JobRetryCommand: ClusterCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "retry", abstract: "Runs a failed job again, with all its attempts.",
        discussion: "Exit status 2 if there is no such job, and 1 if it has not failed.")

    @OptionGroup var job: JobArguments
    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let request: HTTPClientRequest = HTTPClientRequest(
            .post, job.path + "/retry", headers: [IdempotencyHeader.make(nil)])
        guard try client.send(request, effect: .once).document()["retried"]?.bool == true else {
            let state: String = try job.read(on: client).fields.cell("state")
            throw ToolFailure("\(job.shown) is \(state): only a failed job can be retried")
        }
        reportDone("\(job.shown) will run again")
    }
}

struct JobCancelCommand: ClusterCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "cancel", abstract: "Deletes a job in any state.",
        discussion: """
            A running job loses its lease at once, and is listed as cancelled until its handler has stopped. The \
            streamed reply of a job is stopped too. Exit status 2 if there is no such job.
            """)

    @OptionGroup var job: JobArguments
    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let fields: JSONObject = try job.read(on: client).fields
        let request: HTTPClientRequest = HTTPClientRequest(.delete, job.path, headers: [IdempotencyHeader.make(nil)])
        let count: UInt64? = try client.send(request, effect: .once).document()["cancelled"]?.uint64
        guard count == 1 || fields["cancelled"]?.bool == true else { throw job.absence }
        if fields["state"]?.string != "failed", let reply = fields["reply"]?.object { stop(reply, on: client) }
        reportDone("\(job.shown) cancelled")
    }

    /// Closes the reply's log, so that its readers need not wait for their timeout.
    private func stop(_ reply: JSONObject, on client: ClusterClient) {
        guard let conversation = reply["conversation"]?.string, let id = reply["id"]?.string else { return }
        let close: JSONValue = ["close": ["reason": "stopped: its job was cancelled", "stopped": true]]
        let request: HTTPClientRequest = .json(
            .post, APIPath.session("\(conversation)/@raftd/replies/\(id)"), close.encoded,
            headers: [HTTPHeader("If-Match", "*")])
        do throws(ToolFailure) {
            let response: HTTPClientResponse = try client.send(request, effect: .once)
            guard response.status != .ok, response.status != .conflict, response.status != .preconditionFailed else {
                return
            }
            throw ServerError(response).failure
        } catch {
            Console.complain("the job's reply was not stopped, so its readers will time out: \(error.message)")
        }
    }
}

/// The arguments that name one job.
struct JobArguments: ParsableArguments {
    /// The members of a job that a list shows.
    static let fields: [String] = ["id", "state", "age", "failures", "deaths", "worker", "reason"]

    @Argument(help: "The queue.")
    var queue: String

    @Argument(help: "The job's ID, as shown by `raftctl jobs list`.")
    var id: String

    static func jobs(of queue: String) -> String { "/v1/queues/\(RequestTarget.percentEncoded(queue.utf8))/jobs" }

    var path: String { "\(JobArguments.jobs(of: queue))/\(RequestTarget.percentEncoded(id.utf8))" }
    var shown: String { "job \(ShownText.shown(id))" }
    var absence: ToolFailure { ToolFailure("queue \(ShownText.shown(queue)) has no \(shown)", ToolExit.keyAbsent) }

    func validate() throws {
        guard !queue.isEmpty, !id.isEmpty else { throw ValidationError("the queue and the ID cannot be empty") }
    }

    /// The job, whose `data` is a string with the JSON text, and the response's body.
    func read(on client: ClusterClient) throws -> (fields: JSONObject, json: [UInt8]) {
        let response: HTTPClientResponse = try client.send(HTTPClientRequest(.get, path), effect: .none)
        if response.headers.contains("Raftd-Version"), response.status == .notFound,
            ServerError(response).code == "not_found"
        {
            throw absence
        }
        guard response.status == .ok else { throw ServerError(response).failure }
        // discarded: `document` reports what is wrong with the response
        let job: JSONValue? = try? JSONParser.parse(response.body, tolerance: .verbatim("data"))
        return (try job?.object ?? response.document(), response.body)
    }
}

extension JSONObject {
    /// A member of a queue or a job, for a table.
    fileprivate func cell(_ name: String) -> String {
        if name == "state", self["cancelled"]?.bool == true { return "cancelled" }
        if name == "age", let age = self[name]?.double {
            return (age < 0 ? "in " : "") + Printable.duration(seconds: abs(age))
        }
        return self[name]?.uint64.map(String.init) ?? ShownText.shown(self[name]?.string)
    }
}
