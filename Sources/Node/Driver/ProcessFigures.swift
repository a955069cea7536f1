import API
import Glibc

/// The metrics of the process that all Prometheus clients have, read from `/proc/self`.
enum ProcessFigures {
    /// - Parameter startedAt: Unix time in milliseconds.
    static func add(to document: inout MetricsDocument, startedAt: UInt64) {
        document.add("process_cpu_seconds_total", "counter", "User and system CPU time.", seconds: cpuNanoseconds)
        var usage = rusage()
        if getrusage(__rusage_who_t(RUSAGE_SELF.rawValue), &usage) == 0 {
            document.add(
                "process_resident_memory_peak_bytes", "gauge", "Peak resident memory.",
                UInt64(usage.ru_maxrss) * 1024)
        }
        document.add(
            "process_start_time_seconds", "gauge", "Unix time at which the process started.",
            seconds: startedAt * 1_000_000)
        if let bytes = residentBytes {
            document.add("process_resident_memory_bytes", "gauge", "Resident memory.", bytes)
        }
        if let count = openDescriptors {
            document.add("process_open_fds", "gauge", "Open file descriptors.", count)
        }
        var limit = rlimit()
        if getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 {
            document.add("process_max_fds", "gauge", "Maximum number of open file descriptors.", UInt64(limit.rlim_cur))
        }
    }

    /// User and system time of all threads.
    static var cpuNanoseconds: UInt64 {
        var time = timespec()
        clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
        return UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
    }

    static var residentBytes: UInt64? {
        guard let file = fopen("/proc/self/statm", "re") else { return nil }
        defer { fclose(file) }
        var line = [CChar](repeating: 0, count: 128)
        guard fgets(&line, Int32(line.count), file) != nil else { return nil }
        let fields = String(decoding: line.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self).split(
            separator: " ")
        return fields.count > 1 ? UInt64(fields[1]).map { $0 * UInt64(getpagesize()) } : nil
    }

    private static var openDescriptors: UInt64? {
        guard let folder = opendir("/proc/self/fd") else { return nil }
        defer { closedir(folder) }
        var count: UInt64 = 0
        while readdir(folder) != nil { count += 1 }
        // Without `.`, `..` and the folder itself.
        return count - min(count, 3)
    }
}
