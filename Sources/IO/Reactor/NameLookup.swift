import Bytes
import CLibUV
import Glibc
import Synchronization

/// One call of `getaddrinfo`, on a detached thread. The call cannot be cancelled, and both the loop and `exit` would
/// wait for a thread of libuv's pool.
final class NameLookup: Job, @unchecked Sendable {
    private enum State {
        case running
        case abandoned
        case finished(Result<[SocketAddress], ReactorError>)
    }

    let host: String
    private let state = Mutex(State.running)
    /// Only the loop uses and releases it.
    private var completion: NameResolver.Completion?

    /// Starts the look-up. The caller keeps it until `completion` has run on the loop, or it is abandoned.
    init(of host: String, on loop: EventLoop, completion: @escaping NameResolver.Completion) {
        self.host = host
        self.completion = completion
        super.init(.side, on: loop)
        loop.runningJobs += 1
        let retained = Unmanaged.passRetained(self)
        var thread = uv_thread_t()
        let status = uv_thread_create(
            &thread, { if let lookup = $0 { Unmanaged<NameLookup>.fromOpaque(lookup).takeRetainedValue().run() } },
            retained.toOpaque())
        if status == 0 {
            pthread_detach(thread)
        } else {
            retained.release()
            finish(failure(status))
        }
    }

    /// The loop no longer waits for it. One that has already finished still completes.
    func abandon(on loop: EventLoop) {
        let wasRunning = state.withLock { state in
            guard case .running = state else { return false }
            state = .abandoned
            return true
        }
        guard wasRunning else { return }
        completion = nil
        loop.runningJobs -= 1
    }

    override func run() { finish(lookUp()) }

    override func ended() {
        guard case .finished(let result) = state.withLock({ $0 }) else {
            invariantFailure("the look-up of \(host) ended without a result")
        }
        completion.take()?(result)
    }

    private func finish(_ result: Result<[SocketAddress], ReactorError>) {
        state.withLock { state in
            guard case .running = state else { return }
            state = .finished(result)
            finishedJobs.add(.passUnretained(self))
        }
    }

    private func lookUp() -> Result<[SocketAddress], ReactorError> {
        // `getaddrinfo` would ignore everything after a zero byte.
        guard !host.isEmpty, !host.utf8.contains(0) else { return failure(UV_EAI_NONAME.rawValue) }
        // libuv encodes international names and translates the errors. Its blocking call needs a loop of this thread.
        let loop = UnsafeMutablePointer<uv_loop_t>.allocate(capacity: 1)
        defer { loop.deallocate() }
        var status = uv_loop_init(loop)
        guard status == 0 else { return failure(status) }
        defer { uv_loop_close(loop) }
        var hints = addrinfo()
        hints.ai_family = AF_UNSPEC
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var request = uv_getaddrinfo_t()
        status = uv_getaddrinfo(loop, &request, nil, host, nil, &hints)
        guard status == 0 else { return failure(status) }
        defer { uv_freeaddrinfo(request.addrinfo) }
        let addresses = sequence(first: request.addrinfo, next: { $0?.pointee.ai_next })
            .prefix { $0 != nil }
            .compactMap { $0?.pointee.ai_addr.flatMap { SocketAddress($0) } }
        return addresses.isEmpty ? failure(UV_EAI_NONAME.rawValue) : .success(addresses)
    }

    private func failure(_ status: Int32) -> Result<[SocketAddress], ReactorError> {
        .failure(ReactorError(status: status, operation: "resolve \(host)"))
    }
}
