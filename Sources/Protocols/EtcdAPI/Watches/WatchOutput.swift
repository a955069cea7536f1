import Etcd

/// The receiver of a stream's responses.
protocol WatchOutput: AnyObject {
    var isWritable: Bool { get }

    /// Sends a response without events.
    func send(watch response: WatchResponse)

    /// False if the events must wait. The stream is woken when there is room.
    func makeRoomForEvents(byteCount: Int) -> Bool

    /// Sends the messages with the events of one watch.
    func send(events responses: [WatchResponse], byteCount: Int)

    /// Gives back room that the stream has not used in its turn.
    func releaseRoom()
}

extension EtcdCall: WatchOutput {
    func send(watch response: WatchResponse) {
        // The room is for events.
        let room = permit.take()
        send(response, revision: response.header?.revision)
        if isOpen { permit = room }
    }

    func makeRoomForEvents(byteCount: Int) -> Bool { makeRoom(for: byteCount, orRetry: becameWritable) }

    func send(events responses: [WatchResponse], byteCount: Int) {
        let revision: Int64? = responses[0].header?.revision
        guard responses.count > 1 || EtcdCall.isOffloaded(byteCount) else {
            return send(responses[0], revision: revision)
        }
        send(responses, byteCount: byteCount, revision: revision) { [self] in server.environment.defer(becameWritable) }
    }

    func releaseRoom() {
        if !isBlocked { permit = nil }
    }
}

/// Passes responses to a closure within this process.
final class WatchListener: WatchOutput {
    private let mayReceive: () -> Bool
    private let receive: (WatchResponse) -> Void

    init(while mayReceive: @escaping () -> Bool, _ receive: @escaping (WatchResponse) -> Void) {
        self.mayReceive = mayReceive
        self.receive = receive
    }

    var isWritable: Bool { mayReceive() }

    func send(watch response: WatchResponse) { receive(response) }

    func makeRoomForEvents(byteCount _: Int) -> Bool { true }

    func send(events responses: [WatchResponse], byteCount _: Int) {
        for response in responses { receive(response) }
    }

    func releaseRoom() {}
}
