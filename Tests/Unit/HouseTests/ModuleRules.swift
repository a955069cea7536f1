import Testing

/// Which target may import what: `docs/ARCHITECTURE.md` tells why.
@Suite struct ModuleRules {
    @Test func everyTargetIsInALayer() throws {
        let known = try Layer.allCases.map(\.rawValue) + LayeredTarget.all.get().map(\.path)
        #expect(try Repository.names(in: "Sources").filter { !known.contains("Sources/\($0)") } == [])
    }

    @Test func targetsImportOnlyWhatTheirLayerPermits() throws {
        let allowed = try Dictionary(
            uniqueKeysWithValues: LayeredTarget.all.get().map { ($0.name, try $0.permittedImports()) })
        try expectNoViolation { file, code in
            code.imports.filter { allowed[file.target]?.contains($0.value.module) != true }
                .map { ($0.line, "\(file.target) may not import \($0.value.module)") }
        }
    }

    /// SwiftPM lets a target import its indirect dependencies, but does not rebuild it when they change.
    @Test func theManifestListsExactlyTheImportedTargets() throws {
        let manifest = try RepositoryFile(path: "Package.swift").text
        let targets = Set(try LayeredTarget.all.get().map(\.name))
        for (target, sources) in Dictionary(grouping: try Sources.all.get(), by: \.file.target) {
            let list = try #require(manifest.firstMatch(of: Regex(#"name: "\#(target)",\s*dependencies: \[[^\]]*"#)))
            let listed = Set(list.0.split(separator: "\"").map(String.init)).subtracting([target])
            let imported = Set(sources.flatMap(\.code.imports).map(\.value.module))
            #expect(listed.symmetricDifference(imported).intersection(targets) == [], "\(target)")
        }
    }

    /// `CommandLine` may find no arguments: `Sources/IO/CLinux/arguments.c` tells why.
    @Test func argumentsComeFromC() throws {
        try expectNoViolation { _, code in
            code.lines.enumerated().filter { $0.element.contains("CommandLine.") }
                .map { ($0.offset + 1, "takes arguments from CommandLine; Console has them") }
        }
    }

    /// The one target that may import a C library.
    private static let owners = [
        "CLibUV": "Reactor", "CLibSSL": "TLS", "CNGHTTP2": "HTTP2", "CISAL": "Bytes", "CUTF8Proc": "Bytes",
    ]

    /// With imports internal by default the compiler keeps a library's types out of `public` declarations, unless the
    /// import itself is opened.
    @Test func aLibraryIsImportedByOneTargetAndNeverPassedOn() throws {
        try expectNoViolation { file, code in
            code.imports.compactMap { line, value in
                guard let owner = Self.owners[value.module] else { return nil }
                if file.target != owner { return (line, "only \(owner) may import \(value.module)") }
                let isOpened = value.modifiers.contains { ["public", "@_exported"].contains($0) }
                return isOpened ? (line, "\(value.module) may not be imported for others") : nil
            }
        }
    }

    @Test func theReactorsDeclarationsDoNotNameLibuv() throws {
        try expectNoViolation { file, code in
            guard file.target == "Reactor" else { return [] }
            return publicSignatures(in: code).filter { $0.text.contains("uv_") }
                .map { ($0.line, "a public declaration names libuv: \($0.text)") }
        }
    }

    /// Each `public` declaration up to its body, put together when its parameters take several lines.
    private func publicSignatures(in code: SwiftCode) -> [(line: Int, text: String)] {
        code.lines.indices.filter { index in
            let words = code.lines[index].split(separator: " ")
            return words.contains("public") && !words.contains("import")
        }.map { start in
            var text = ""
            for line in code.lines[start...] {
                text += line.prefix { $0 != "{" }
                let isClosed = text.count(where: { $0 == "(" }) <= text.count(where: { $0 == ")" })
                if line.contains("{") || isClosed { break }
            }
            return (line: start + 1, text: text)
        }
    }
}

/// Judges every Swift file of the product and the simulator and reports all violations as `path:line: what`.
func expectNoViolation(
    sourceLocation: SourceLocation = #_sourceLocation,
    _ violations: (RepositoryFile, SwiftCode) -> [(line: Int, what: String)]
) throws {
    let sources = try Sources.all.get()
    #expect(!sources.isEmpty, sourceLocation: sourceLocation)
    let found = sources.flatMap { file, code in
        violations(file, code).map { "\(file.path):\($0.line): \($0.what)" }
    }
    #expect(found.isEmpty, "\(found.joined(separator: "\n"))", sourceLocation: sourceLocation)
}

/// Every Swift file of the product and the simulator, read once for all rules.
private enum Sources {
    static let all = Result {
        try ["Sources", Layer.simulator.rawValue].flatMap { try Repository.files(under: $0, extensions: ["swift"]) }
            .map { (file: $0, code: SwiftCode($0.text)) }
    }
}
