import CLibUV
public import Glibc

/// The standard input and output of the process as streams, whether they are pipes, sockets, terminals or files.
///
/// The streams use duplicates of the descriptors. libuv makes pipes and sockets non-blocking, which affects all processes that share them,
/// so ``close()`` restores the blocking mode. Terminals are opened again by libuv, and not affected.
public final class StandardStreams {
    public let input: StandardInput
    public let output: StandardOutput
    private let modes: InheritedModes

    /// - Parameters:
    ///   - input: the descriptor to read from.
    ///   - output: the descriptor to write to; may be the same socket.
    /// - Throws: if a descriptor is not open, or the process has none left.
    public init(
        on loop: EventLoop, input: Int32 = STDIN_FILENO, output: Int32 = STDOUT_FILENO
    ) throws(ReactorError) {
        // Before either is opened, since both may be one socket.
        modes = InheritedModes(of: [input, output])
        let reader = try InheritedDescriptor.open(input, on: loop, toRead: true)
        do {
            self.output = StandardOutput(on: loop, try InheritedDescriptor.open(output, on: loop, toRead: false))
        } catch {
            reader.close()
            modes.restore()
            throw error
        }
        self.input = StandardInput(reader)
    }

    /// Closes both streams at once; unwritten bytes are dropped. Idempotent.
    public func close() {
        input.close()
        output.close()
        modes.restore()
    }

    /// Restores the blocking mode of the descriptors, for a process that ends without ``close()``.
    public func restoreModes() { modes.restore() }

    /// Opens stderr again in non-blocking mode, so that a full pipe or a stopped terminal cannot block whoever writes to it. Other
    /// processes that share the descriptor are not affected.
    ///
    /// Files are left alone, since their position is shared, and so are sockets, which cannot be opened. It has no effect without /proc, or
    /// on another user's pipe.
    public static func detachError() {
        var status = stat()
        guard fstat(STDERR_FILENO, &status) == 0, [S_IFIFO, S_IFCHR].contains(status.st_mode & S_IFMT) else { return }
        let own = Glibc.open("/proc/self/fd/\(STDERR_FILENO)", O_WRONLY | O_NONBLOCK | O_NOCTTY)
        guard own >= 0 else { return }
        dup2(own, STDERR_FILENO)
        Glibc.close(own)
    }

    /// Opens `/dev/null` for each standard descriptor that is closed. Otherwise the next opened file would get its number.
    public static func openMissing() {
        for descriptor in STDIN_FILENO...STDERR_FILENO where fcntl(descriptor, F_GETFD) == -1 {
            // `open` returns the lowest free number, which is the missing one. Without /dev/null nothing can be done.
            // discarded: the number is known
            _ = Glibc.open("/dev/null", O_RDWR)
        }
    }
}

/// Remembers which descriptors were in blocking mode, and restores it.
private final class InheritedModes {
    private var blocking: [Int32]

    init(of descriptors: [Int32]) {
        blocking = descriptors.filter { descriptor in
            let flags = fcntl(descriptor, F_GETFL)
            return flags != -1 && flags & O_NONBLOCK == 0
        }
    }

    /// Idempotent.
    func restore() {
        for descriptor in blocking {
            let flags = fcntl(descriptor, F_GETFL)
            guard flags != -1, flags & O_NONBLOCK != 0 else { continue }
            // discarded: nothing could be done about a failure
            _ = fcntl(descriptor, F_SETFL, flags & ~O_NONBLOCK)
        }
        blocking = []
    }
}

/// The standard input of the process. All callbacks come from the loop, never within a call to this object.
public final class StandardInput {
    /// - Parameter bytes: never empty; valid during the call only.
    public var onBytes: ((_ bytes: UnsafeRawBufferPointer) -> Void)?
    /// Called once at the end of the input or after an error; the stream is closed then.
    /// - Parameter error: nil at the end of the input.
    public var onEnd: ((_ error: ReactorError?) -> Void)?
    /// True after the end, too.
    public private(set) var isClosed = false

    private let stream: any ByteStream

    init(_ stream: any ByteStream) {
        self.stream = stream
    }

    /// Starts or resumes reading. Has no effect if it is reading already, or closed.
    public func startReading() {
        guard !isClosed else { return }
        stream.startReading(
            received: { [self] bytes in onBytes?(bytes) },
            ended: { [self] status in ended(status) })
    }

    /// Stops reading, so that the sender is slowed down.
    public func stopReading() {
        guard !isClosed else { return }
        stream.stopReading()
    }

    /// Idempotent.
    public func close() {
        guard !isClosed else { return }
        isClosed = true
        (onBytes, onEnd) = (nil, nil)
        stream.close()
    }

    private func ended(_ status: Int32) {
        let onEnd = self.onEnd
        close()
        onEnd?(status == 0 ? nil : ReactorError(status: status, operation: "read from stdin"))
    }
}

/// The standard output of the process. All callbacks come from the loop, never within a call to this object.
public final class StandardOutput {
    /// The number of bytes written at once.
    private static let pieceByteCount = 256 * 1024

    /// Called when the system has accepted some of the pending bytes.
    public var onWritten: (() -> Void)?
    /// Called once if writing fails; the stream is closed then. `EPIPE` if the reader has closed its end.
    public var onFailure: ((ReactorError) -> Void)?
    /// True after a failure, too.
    public private(set) var isClosed = false

    private let loop: EventLoop
    private let stream: any ByteStream
    private var queue = WriteQueue()
    private var inFlightBytes = 0
    /// True if a write at the end of this turn is scheduled.
    private var isScheduled = false

    init(on loop: EventLoop, _ stream: any ByteStream) {
        self.loop = loop
        self.stream = stream
    }

    /// The number of written bytes that the system has not accepted yet.
    public var pendingBytes: Int { queue.byteCount + inFlightBytes }

    /// Queues bytes, which are written in order from the end of this turn on. Has no effect once closed.
    public func write(_ bytes: [UInt8]) {
        guard !isClosed, !bytes.isEmpty else { return }
        queue.append(bytes)
        guard !isScheduled, inFlightBytes == 0 else { return }
        isScheduled = true
        loop.defer { self.writePiece() }
    }

    /// Closes at once; pending bytes are dropped. Idempotent.
    public func close() {
        guard !isClosed else { return }
        isClosed = true
        (onWritten, onFailure) = (nil, nil)
        queue = WriteQueue()
        inFlightBytes = 0
        stream.close()
    }

    private func writePiece() {
        isScheduled = false
        guard !isClosed, inFlightBytes == 0, !queue.isEmpty else { return }
        let piece = queue.takeFirst(atMost: Self.pieceByteCount)
        inFlightBytes = piece.count
        stream.write(piece) { [self] status in written(status) }
    }

    private func written(_ status: Int32) {
        guard status == 0 else {
            let onFailure = self.onFailure
            close()
            onFailure?(ReactorError(status: status, operation: "write to stdout"))
            return
        }
        inFlightBytes = 0
        writePiece()
        onWritten?()
    }
}
