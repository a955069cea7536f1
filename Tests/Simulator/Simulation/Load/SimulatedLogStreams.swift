import API
import Bytes
import HTTP

/// The shipped ``LogStreams`` in front of one simulated process.
final class SimulatedLogStreams {
    private static let routes: Routes = Routes(
        of: .client, origins: OriginValidator(ownNames: [], hosts: .any, origins: .any), maxValueSize: 0)

    let process: SimulatedEtcdServer
    let streams: LogStreams

    init(on node: SimulatedNode, in simulation: Simulation, stepBytes: Int) {
        var limits = LogStreams.Limits()
        limits.stepBytes = stepBytes
        limits.pageBytes = 400
        process = SimulatedEtcdServer(on: node, in: simulation)
        streams = LogStreams(replica: process, openCalls: process.openCalls, environment: process, limits: limits)
    }

    func applied() {
        guard process.isRunning else { return }
        process.openCalls.applied()
        streams.applied()
    }

    /// - Returns: `nil` if the request was rejected.
    func get(_ target: String, on channel: any StreamChannel) -> LogStreams.Stream? {
        let bytes = Array("GET \(target) HTTP/1.1\r\nHost: node\r\n\r\n".utf8)
        var parser = RequestParser { Self.routes.policy(for: $0) }
        var offset = 0
        // discarded: the precondition reports it
        guard case .request(let request)? = try? parser.next(bytes.span, from: &offset) else {
            invariantFailure("\(target) is not a valid target")
        }
        do throws(APIError) {
            let (_, admitted) = try Self.routes.admit(request, by: .anybody) { 0 }
            return try streams.open(try StreamRequest(admitted), on: channel)
        } catch {
            channel.respond(error.response)
            return nil
        }
    }
}

extension SimulatedEtcdServer: StreamEnvironment {}
