import Testing

/// `Replica` sees everything, so code tends to gather there. New concerns get a target of their own, like `Chunks`.
@Suite struct SizeRules {
    @Test func theReplicaTargetDoesNotGrow() throws {
        let files = try Repository.files(under: "Sources/Replica", extensions: ["swift"])
        let lineCount = files.reduce(0) { $0 + $1.text.count(where: \.isNewline) }
        #expect((1...8_100).contains(lineCount), "move a concern out of Sources/Replica")
    }

    @Test func theReplicaClassGetsNoMoreStoredProperties() throws {
        let lines = SwiftCode(try RepositoryFile(path: "Sources/Replica/Replica.swift").text).lines
        let stored = lines.filter { line in
            let words = line.split(separator: " ").drop { $0 != "var" && $0 != "let" }
            let isMember = line.prefix { $0 == " " }.count == 4
            return isMember && !words.isEmpty && !line.prefix { $0 != "=" }.contains("{")
        }
        #expect((1...64).contains(stored.count), "keep new state in the type that owns its concern")
    }
}
