import Etcd

extension EtcdCall {
    /// Receives the next bytes of a gRPC request body, and handles the messages that they complete.
    /// - Parameter bytes: may be a slice of a large buffer, which is not retained.
    public func receive(framed bytes: ArraySlice<UInt8>) {
        attempt { () throws(EtcdError) in
            if !incompleteFrame.isEmpty { incompleteFrame += bytes }
            var input: ArraySlice<UInt8> = incompleteFrame.isEmpty ? bytes : incompleteFrame[...]
            while let message = try GRPC.takeMessage(from: &input, maximumSize: server.maximumMessageBytes) {
                receive(message)
            }
            guard isOpen else { return }
            if input.count != incompleteFrame.count { incompleteFrame = Array(input) }
            if !input.isEmpty { try receivePart(byteCount: input.count) }
        }
    }
}
