/// The connection on which an operator waits for the response to a change of the members.
public protocol AdminConnection {
    /// True if the client has closed at least its sending side, also if that has not been read yet.
    var hasClientDisconnected: Bool { get }
    /// The time since the last bytes from the client reached this machine.
    var inputAgeMilliseconds: UInt64 { get }

    /// Calls `hook` if the client closes its sending side from now on, before the response.
    func onInputEnd(_ hook: @escaping () -> Void)
}
