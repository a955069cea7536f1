public import Raft

/// Checks that messages which an operator reads together do not contradict each other.
public struct HealthMessages {
    private let messages: [String]
    private let configuration: Configuration

    public init(_ messages: [String], about configuration: Configuration) {
        self.messages = messages
        self.configuration = configuration
    }

    /// - Parameter earlier: the members that the node has already reported as unreachable.
    /// - Throws: if writes are said to continue while no majority is reachable, or if one message calls a member both
    ///   unreachable and reachable, or has nested parentheses.
    public func check(unreachable earlier: [String] = []) throws(Violation) {
        var unreachable: [String] = earlier
        var promise: String?
        for message in messages {
            let parentheses = message.utf8.filter("()".utf8.contains)
            if zip(parentheses, parentheses.dropFirst()).contains(where: ==) {
                throw Violation("a message has nested parentheses: \(message)")
            }
            let words: [String] = message.utf8.split { " ,.:;()".utf8.contains($0) }.map {
                String(decoding: $0, as: UTF8.self)
            }
            let named: [String] = unreachableMembers(in: words)
            unreachable += named
            for (first, second) in zip(words, words.dropFirst()) {
                if first == "Writes", second == "continue" { promise = message }
                if second == "reachable", named.contains(first) {
                    throw Violation("\(first) is called both unreachable and reachable: \(message)")
                }
            }
        }
        let reachable: Int = configuration.voters.count { !unreachable.contains($0.name) }
        guard let promise, reachable < configuration.quorum else { return }
        let names: [String] = Set(unreachable).sorted()
        throw Violation("\(names) are unreachable, which leaves no majority, but a message says: \(promise)")
    }

    /// The subjects of "a is unreachable" and "a, b and c are unreachable".
    private func unreachableMembers(in words: [String]) -> [String] {
        words.indices.dropFirst().filter { words[$0] == "unreachable" && ["is", "are"].contains(words[$0 - 1]) }
            .flatMap { end in
                words[..<(end - 1)].reversed().prefix { $0 == "and" || configuration.member(named: $0) != nil }
            }
            .filter { $0 != "and" }
    }
}
