import Etcd
import Testing
import Tiers

@testable import EtcdAPI

/// gRPC messages that arrive in pieces.
@Suite struct FramingTests {
    @Test(.slow) func aStreamOfRequestsMayBeSplitAnywhere() {
        let watches = ["a", "bb", "ccc"].map { key in WatchRequest.create(.with { $0.key = bytes(key) }) }
        let body = watches.flatMap { GRPC.frame(Encoding.protobuf.encode($0)) }
        for first in 0...body.count {
            for second in first...body.count {
                let node = ServerWorld()
                let client = node.call("Watch/Watch", watches[0])
                for piece in [body[..<first], body[first..<second], body[second...]] {
                    client.call?.receive(framed: piece)
                }
                node.settle()
                #expect(node.server.hub.count == 4 && client.call?.incompleteFrame == [])
                client.cancel()
            }
        }
    }
}
