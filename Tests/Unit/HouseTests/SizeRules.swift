import Testing

/// `Replica` sees everything, so code tends to gather there. New concerns get a target of their own, like `Chunks`.
@Suite struct SizeRules {
    @Test func theReplicaTargetDoesNotGrow() throws {
        let files = try Repository.files(under: "Sources/Core/Replica", extensions: ["swift"])
        let lineCount = files.reduce(0) { $0 + $1.text.count(where: \.isNewline) }
        #expect((1...7_600).contains(lineCount), "move a concern out of Sources/Core/Replica")
    }

    @Test func theReplicaClassGetsNoMoreMembers() throws {
        var stored = 0
        var others = 0
        for file in try Repository.files(under: "Sources/Core/Replica", extensions: ["swift"]) {
            var isInReplica = false
            for line in SwiftCode(file.text).lines where !line.isEmpty {
                let words = line.split { " :".contains($0) }
                let indentation = line.prefix { $0 == " " }.count
                if indentation == 0 { isInReplica = words.contains("Replica") }
                guard isInReplica, indentation == 4, !Set(words).isDisjoint(with: ["var", "let", "func"]) else {
                    continue
                }
                if words.contains("func") || line.prefix(while: { $0 != "=" }).contains("{") {
                    others += 1
                } else {
                    stored += 1
                }
            }
        }
        #expect((1...58).contains(stored), "keep new state in the type that owns its concern")
        #expect((1...393).contains(others), "put methods and computed properties where their state is")
    }
}
