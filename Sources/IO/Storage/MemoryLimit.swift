import Bytes
import Glibc

/// The memory available to this process.
public enum MemoryLimit {
    /// In bytes: the machine's memory, or the least limit of the control groups that this process is in.
    public static var available: UInt64 {
        let limits = limitFiles(of: read("/proc/self/cgroup") ?? "").compactMap { path in
            read(path).flatMap { UInt64($0.prefix { $0 != "\n" }) }
        }
        return min(ofMachine, limits.min() ?? .max)
    }

    /// The bytes that this process can allocate without displacing others: of the machine, its control groups, and
    /// its address space.
    public static var unused: UInt64 {
        var space = rlimit()
        getrlimit(__rlimit_resource_t(RLIMIT_AS.rawValue), &space)
        let inGroups: [UInt64] = limitFiles(of: read("/proc/self/cgroup") ?? "").compactMap { path in
            guard let limit = read(path).flatMap({ UInt64($0.prefix { $0 != "\n" }) }) else { return nil }
            let statistics: String = "/" + path.split(separator: "/").dropLast().joined(separator: "/") + "/memory.stat"
            return limit - min(limit, number("anon", in: statistics) ?? number("total_rss", in: statistics) ?? 0)
        }
        let ofMachine: UInt64 = number("MemAvailable:", in: "/proc/meminfo").map { $0 << 10 } ?? ofMachine
        return min(ofMachine, inGroups.min() ?? .max, UInt64(space.rlim_cur))
    }

    /// The number that follows `label` at the start of a line.
    private static func number(_ label: Substring, in path: String) -> UInt64? {
        let lines: [[Substring]] = (read(path) ?? "").split(separator: "\n").map { $0.split(separator: " ") }
        return lines.first { $0.first == label }?.dropFirst().first.flatMap { UInt64($0) }
    }

    /// In bytes.
    public static var ofMachine: UInt64 {
        let pages = sysconf(Int32(_SC_PHYS_PAGES))
        let size = sysconf(Int32(_SC_PAGESIZE))
        invariant(pages > 0 && size > 0, "Linux always knows its memory, but: errno \(errno)")
        return UInt64(pages) * UInt64(size)
    }

    /// The files that may limit the memory of a process: those of its control group and of all above (cgroups(7)). A container sees its own group as
    /// the topmost, under whatever name the machine knows it.
    /// - Parameter groups: `/proc/self/cgroup`, with a line `NUMBER:CONTROLLERS:PATH` for each hierarchy; that of cgroup v2 has no controllers.
    public static func limitFiles(of groups: String) -> [String] {
        groups.split(separator: "\n").flatMap { line -> [String] in
            let parts = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard parts.count == 3 else { return [] }
            let isSecond = parts[1].isEmpty
            guard isSecond || parts[1].split(separator: ",").contains("memory") else { return [] }
            let (root, file) =
                isSecond ? ("/sys/fs/cgroup", "memory.max") : ("/sys/fs/cgroup/memory", "memory.limit_in_bytes")
            let names = parts[2].split(separator: "/").filter { $0 != ".." }
            return (0...names.count).map { count in
                ([root] + names.prefix(count).map(String.init) + [file]).joined(separator: "/")
            }
        }
    }

    /// The text of a file; nil if it is not there, as on other kernels.
    private static func read(_ path: String) -> String? {
        // discarded: a limit that cannot be read is none that this process could obey
        (try? FileReader.contents(of: path, maximumSize: 64 << 10)).map { String(decoding: $0, as: UTF8.self) }
    }
}
