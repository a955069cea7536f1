import API
import HTTP
import Transport

/// Connects a reader of ``LogStreams`` to its HTTP response.
final class LogStreamChannel: StreamChannel {
    private let handle: ResponseHandle
    private let streams: LogStreams
    private weak var stream: LogStreams.Stream?
    private var response: ResponseStream?

    private init(_ handle: ResponseHandle, _ streams: LogStreams) {
        self.handle = handle
        self.streams = streams
    }

    static func serve(_ request: APIRequest, _ handle: ResponseHandle, by streams: LogStreams) throws(APIError) {
        let channel = LogStreamChannel(handle, streams)
        let stream = try streams.open(try StreamRequest(request), on: channel)
        channel.stream = stream
        handle.onClose { streams.close(stream) }
    }

    var isWritable: Bool { response?.isWritable ?? true }
    var hasClientLeft: Bool { handle.hasClientEnded }

    func respond(_ response: HTTPResponse) { handle.respond(response, holding: nil) }

    func begin(_ head: HTTPResponse) {
        response = handle.stream(head, isLive: true) { [weak self] in self?.receive($0) }
    }

    func write(_ bytes: [UInt8]) { response?.write(bytes) }

    func end(_ ending: StreamEnding) {
        switch ending {
        case .complete: response?.end()
        case .incomplete: response?.endIncomplete()
        case .aborted: response?.abort()
        }
    }

    private func receive(_ event: ResponseStream.Event) {
        guard let stream else { return }
        switch event {
        case .writable, .clientEnded: streams.resume(stream)
        case .stalled, .closed:
            response?.abort()
            streams.close(stream)
        // `OpenCalls` ends the stream.
        case .serverStops: break
        }
    }
}

extension LoopEnvironment: StreamEnvironment {}
