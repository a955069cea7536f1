import Bytes
import CLibUV
import Glibc

/// A stream on a file or a device, which it reads and writes with blocking calls on another thread, one at a time.
final class FileStream: ByteStream {
    private static let readByteCount = 64 * 1024

    private let descriptor: Int32
    private let worker: DiskWorker
    private let loop: EventLoop
    private var isClosed = false
    private var isReading = false
    /// True while a job uses the descriptor.
    private var isBusy = false
    /// A chunk that arrived after `stopReading()`.
    private var held: Chunk?
    private var received: ((UnsafeRawBufferPointer) -> Void)?
    private var ended: ((Int32) -> Void)?

    private enum Chunk {
        case bytes([UInt8])
        /// 0, or an error in libuv's convention (negative).
        case end(Int32)
    }

    init(on loop: EventLoop, adopting descriptor: Int32) {
        self.loop = loop
        self.descriptor = descriptor
        worker = DiskWorker(on: loop)
    }

    func startReading(received: @escaping (UnsafeRawBufferPointer) -> Void, ended: @escaping (Int32) -> Void) {
        guard !isClosed, !isReading else { return }
        isReading = true
        self.received = received
        self.ended = ended
        loop.defer { self.goOn() }
    }

    func stopReading() { isReading = false }

    func write(_ piece: UnsafeMutableRawBufferPointer, written: @escaping (Int32) -> Void) {
        invariant(!isBusy && !isClosed, "a stream takes one piece at a time, while it is open")
        let bytes = Array(piece)
        piece.deallocate()
        submit({ [descriptor] in Self.write(bytes, to: descriptor) }, then: written)
    }

    func close() {
        guard !isClosed else { return }
        isClosed = true
        isReading = false
        (received, ended, held) = (nil, nil, nil)
        closeIfIdle()
    }

    /// Delivers what was read, or reads more.
    private func goOn() {
        guard isReading, !isBusy else { return }
        if let held = held.take() { return deliver(held) }
        submit({ [descriptor] in Self.read(from: descriptor) }) { [self] result in
            switch result {
            case .success(let bytes): deliver(bytes.isEmpty ? .end(0) : .bytes(bytes))
            case .failure(let error): deliver(.end(-error.code))
            }
        }
    }

    private func deliver(_ chunk: Chunk) {
        guard isReading else {
            held = chunk
            return
        }
        switch chunk {
        case .bytes(let bytes):
            bytes.withUnsafeBytes { received?($0) }
            goOn()
        case .end(let status):
            isReading = false
            ended?(status)
        }
    }

    private func submit<Output: Sendable>(
        _ work: @escaping @Sendable () -> Output, then completion: @escaping (Output) -> Void
    ) {
        isBusy = true
        worker.submit(.side, work) { [self] output in
            isBusy = false
            guard !isClosed else { return closeIfIdle() }
            completion(output)
        }
    }

    private func closeIfIdle() {
        if !isBusy { Glibc.close(descriptor) }
    }

    // MARK: On the other thread

    private static func read(from descriptor: Int32) -> Result<[UInt8], ReactorError> {
        var code: Int32 = 0
        let bytes = [UInt8](unsafeUninitializedCapacity: readByteCount) { buffer, filled in
            repeat {
                let count = Glibc.read(descriptor, buffer.baseAddress, buffer.count)
                filled = max(0, count)
                code = count < 0 ? errno : 0
            } while code == EINTR
        }
        return code == 0 ? .success(bytes) : .failure(ReactorError(code: code, operation: "read from stdin"))
    }

    /// - Returns: 0, or an error in libuv's convention (negative).
    private static func write(_ bytes: [UInt8], to descriptor: Int32) -> Int32 {
        bytes.withUnsafeBytes { all in
            var rest = all[...]
            while !rest.isEmpty {
                let count = Glibc.write(descriptor, UnsafeRawBufferPointer(rebasing: rest).baseAddress, rest.count)
                if count < 0, errno != EINTR { return -errno }
                rest = rest.dropFirst(max(0, count))
            }
            return 0
        }
    }
}
