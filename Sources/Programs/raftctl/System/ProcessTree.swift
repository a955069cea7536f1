import Glibc
import Storage

/// All that runs below this process, in whatever process group, session or terminal. This process adopts orphans, so what loses its parent
/// stays below it.
struct ProcessTree {
    struct Member {
        let id: pid_t
        let parent: pid_t
    }

    /// The processes that were told to end.
    private var told: Set<pid_t> = []

    /// The processes that have not ended.
    static var members: [Member] { descendants(of: getpid()) }

    static func descendants(of root: pid_t) -> [Member] {
        // discarded: the system has no descriptor left, and is asked again
        let names = (try? FileDirectoryImage(directory: "/proc").names(in: "")) ?? []
        let all = Dictionary(grouping: names.compactMap { pid_t($0) }.compactMap(member), by: \.parent)
        var found = all[root] ?? []
        var next = 0
        while next < found.count {
            found += all[found[next].id] ?? []
            next += 1
        }
        return found
    }

    /// Nil for a process that has ended.
    private static func member(_ id: pid_t) -> Member? {
        // The name, which may have any characters, stands in brackets before the state and the parent.
        guard let fields = read(id, "stat")?.split(separator: UInt8(ascii: ")")).last?.split(separator: 0x20),
            fields.count > 1, fields[0] != [UInt8(ascii: "Z")], fields[0] != [UInt8(ascii: "X")],
            let parent = pid_t(String(decoding: fields[1], as: UTF8.self))
        else { return nil }
        return Member(id: id, parent: parent)
    }

    /// A file in the process's directory of /proc.
    static func read(_ id: pid_t, _ name: String) -> [UInt8]? {
        // discarded: it has ended meanwhile
        try? StandardIO.read(file: "/proc/\(id)/\(name)")
    }

    /// The ids and command lines, for people.
    static func text(of members: [Member]) -> String {
        let shown = members.prefix(5).map { member in
            let words = (read(member.id, "cmdline") ?? []).split(separator: 0).joined(separator: [0x20])
            return "\(member.id) \(ShownText.shown(Array(words)))"
        }
        return shown.joined(separator: ", ") + (members.count > 5 ? " and \(members.count - 5) more" : "")
    }

    /// Takes note of the children that have ended.
    /// - Parameter ended: called with the id and the status of each, as waitpid(2) has it.
    /// - Returns: false once nothing is left.
    static func reap(_ ended: (pid_t, Int32) -> Void = { _, _ in }) -> Bool {
        while true {
            var status: Int32 = 0
            let id = waitpid(-1, &status, WNOHANG)
            if id == 0 { return true }
            if id > 0 { ended(id, status) } else if errno == ECHILD { return false }
        }
    }

    static func send(_ signal: Int32) { for member in members { kill(member.id, signal) } }

    /// Tells all to end; to be called again until nothing is left.
    /// - Parameter isPatient: false once they have had the time to end in order.
    mutating func end(isPatient: Bool) {
        guard isPatient else { return ProcessTree.send(SIGKILL) }
        let isFirst = told.isEmpty
        // A command that is told to end may clean up with further ones. They are left alone while it lives; an orphan has begun before.
        for member in ProcessTree.members where isFirst || member.parent == getpid() {
            guard told.insert(member.id).inserted else { continue }
            kill(member.id, SIGTERM)
            // One that is stopped would not hear of it.
            kill(member.id, SIGCONT)
        }
    }
}
