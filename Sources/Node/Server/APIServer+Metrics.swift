import API
import EtcdAPI
import HTTP
import Reactor
import Transport

// `GET /metrics`.
extension APIServer {
    func reportMetrics(to handle: ResponseHandle) {
        guard metricsOfTurn == nil, let health = replica.health else { return handle.respond(metrics()) }
        health.refresh { [self] in handle.respond(metrics()) }
    }

    /// The requests of one turn share the response: it takes a millisecond or two, and a client may pipeline hundreds.
    private func metrics() -> HTTPResponse {
        if let metricsOfTurn { return metricsOfTurn }
        var document = MetricsDocument()
        replica.addMetrics(to: &document)
        certificates?.addMetrics(to: &document)
        if let clientPort { addRequests(of: clientPort, to: &document) }
        document.addClients(traffic, now: loop.nowNanoseconds)
        etcd.addMetrics(to: &document)
        document.addQueues(of: replica.stateMachine, now: WallClock.milliseconds)
        let response: HTTPResponse = document.response
        metricsOfTurn = response
        loop.defer { [self] in metricsOfTurn = nil }
        return response
    }

    private func addRequests(of port: HTTPServer, to document: inout MetricsDocument) {
        let counters = port.counters
        let classes = counters.responsesByClass.enumerated().map { ("\($0.offset + 1)xx", UInt64($0.element)) }
        document.add(
            "raftd_http_responses_total", "counter", "Responses on the client port by status class.", by: "class",
            classes)
        document.add("raftd_http_connections", "gauge", "Open client connections.", UInt64(port.openConnections))
        document.add(
            "raftd_http_connections_refused_total", "counter", "Client connections rejected at the connection limit.",
            UInt64(counters.connectionsRefused))
        document.add("raftd_http_streams", "gauge", "Open REST and MCP change streams.", UInt64(streams.count))
        document.add(
            "raftd_session_readers", "gauge", "Open requests that follow a session log.", UInt64(logStreams.count))
        document.add("raftd_http_watches", "gauge", "Open change streams that are watches.", UInt64(streams.watchCount))
    }
}
