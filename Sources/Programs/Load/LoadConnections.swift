import Bytes
public import Transport

/// A node that receives load.
public struct LoadDestination {
    public let id: String
    /// Returns a new client, which must allow one request at a time.
    let connect: () -> HTTPClient

    public init(id: String, connect: @escaping () -> HTTPClient) {
        self.id = id
        self.connect = connect
    }
}

/// The connections of a load, distributed evenly over the destinations. Each moves only between two of its requests.
struct LoadConnections {
    private struct Connection {
        var client: HTTPClient?
        /// The ID of the client's node.
        var id: String?
        /// The number of times that it has failed over since the destinations last changed.
        var failovers = 0
    }

    private var connections: [Connection]
    private var destinations: [LoadDestination] = []
    /// The IDs of the nodes that have received requests, in the order of their first.
    private(set) var loaded: [String] = []

    init(count: Int) { connections = Array(repeating: Connection(), count: count) }

    var destinationCount: Int { destinations.count }

    mutating func distribute(over destinations: [LoadDestination]) {
        invariant(!destinations.isEmpty, "a load needs a destination")
        self.destinations = destinations
        for number in connections.indices { connections[number].failovers = 0 }
    }

    /// The connection's next request goes to the next destination.
    mutating func failOver(_ number: Int) { connections[number].failovers += 1 }

    /// The ID of the node that has received the connection's last request.
    func node(of number: Int) -> String { connections[number].id ?? "" }

    /// - Precondition: the connection has no request in flight.
    mutating func client(_ number: Int) -> HTTPClient {
        let place = (number + connections[number].failovers) % destinations.count
        if let client = connections[number].client, connections[number].id == destinations[place].id { return client }
        let destination = destinations[place]
        let client = destination.connect()
        connections[number].client?.close()
        connections[number].client = client
        connections[number].id = destination.id
        if !loaded.contains(destination.id) { loaded.append(destination.id) }
        return client
    }

    func close() {
        for connection in connections { connection.client?.close() }
    }
}
