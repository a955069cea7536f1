import ArgumentParser
import HTTP

/// A size such as `1048576` or `1MiB`.
struct SizeArgument: ExpressibleByArgument {
    let bytes: Int

    init?(argument: String) {
        guard let size = ByteSize.bytes(argument) else { return nil }
        bytes = Int(clamping: size)
    }
}
