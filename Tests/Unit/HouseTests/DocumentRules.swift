import Foundation
import Testing

/// What is written beside the sources stays true: links lead somewhere, scripts explain themselves.
@Suite struct DocumentRules {
    @Test func relativeLinksLeadSomewhere() throws {
        let documents = try Repository.documents()
        #expect(!documents.isEmpty)
        let broken = try documents.flatMap { document in
            try links(in: document).filter { try !leadsSomewhere($0.target, from: document) }
                .map { "\(document.path):\($0.line): \($0.target)" }
        }
        #expect(broken.isEmpty, "\(broken.joined(separator: "\n"))")
    }

    private func links(in document: RepositoryFile) -> [(line: Int, target: String)] {
        prose(of: document).flatMap { number, line in
            line.components(separatedBy: "](").dropFirst().map { (number, String($0.prefix { $0 != ")" })) }
        }
        .filter { !$0.1.hasPrefix("https://") && !$0.1.hasPrefix("http://") }
    }

    /// The lines outside fenced code, numbered.
    private func prose(of document: RepositoryFile) -> [(Int, String)] {
        var isFenced = false
        return document.lines.enumerated().compactMap { index, line in
            if line.hasPrefix("```") { isFenced.toggle() }
            return isFenced ? nil : (index + 1, line)
        }
    }

    private func leadsSomewhere(_ target: String, from document: RepositoryFile) throws -> Bool {
        let parts = target.split(separator: "#", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        let folder = URL(filePath: "/" + document.path).deletingLastPathComponent()
        let absolute = parts[0].isEmpty ? "/" + document.path : folder.appending(path: parts[0]).standardized.path
        let path = String(absolute.dropFirst())
        guard Repository.exists(path) else { return false }
        guard parts.count == 2 else { return true }
        return prose(of: try RepositoryFile(path: path)).contains {
            $0.1.hasPrefix("#") && anchor(of: $0.1) == parts[1]
        }
    }

    /// The fragment that a Markdown heading gets: lower case, spaces to hyphens, punctuation dropped.
    private func anchor(of heading: String) -> String {
        heading.drop { $0 == "#" }.trimmingCharacters(in: .whitespaces).lowercased()
            .filter { $0.isLetter || $0.isNumber || $0 == " " || $0 == "-" || $0 == "_" }
            .replacing(" ", with: "-")
    }

    @Test func theMapsNameEveryTargetAndInternalsPage() throws {
        let map = try RepositoryFile(path: "docs/ARCHITECTURE.md").text
        #expect(try LayeredTarget.all.get().map(\.name).filter { !map.contains("`\($0)`") } == [])
        let index = try RepositoryFile(path: "docs/README.md").text
        #expect(try Repository.names(in: "docs/internals").filter { !index.contains("(internals/\($0))") } == [])
    }

    /// Also those in code spans and diagrams.
    @Test func sourcePathsExist() throws {
        for document in try Repository.documents() {
            let paths = document.text.components(separatedBy: "Sources/").dropFirst()
                .map { "Sources/" + $0.prefix { $0.isLetter || $0.isNumber || "/+.".contains($0) } }
            #expect(paths.filter { !Repository.exists($0) } == [], "\(document.path)")
        }
    }

    /// Its tables lead from file to file: `[name](path) | function`.
    @Test func theTourNamesFunctionsThatExist() throws {
        let steps = try RepositoryFile(path: "docs/TOUR.md").lines.filter { $0.hasPrefix("| [") }
        #expect(!steps.isEmpty)
        for step in steps {
            let parts = step.split(whereSeparator: { "()`".contains($0) }).map(String.init)
            let file = try RepositoryFile(path: parts[1].replacing("../", with: ""))
            let keyword = file.path.hasSuffix(".py") ? "def" : "func"
            #expect(file.text.contains("\(keyword) \(parts[3])("), "\(file.path) has no function \(parts[3])")
        }
    }

    @Test func scriptsRunAndExplainThemselves() throws {
        let scripts = try Repository.scripts()
        #expect(!scripts.isEmpty)
        for script in scripts {
            let path = Repository.root.appending(path: script.path).path
            #expect(FileManager.default.isExecutableFile(atPath: path), "\(script.path) is not executable")
            #expect(script.text.hasPrefix("#!/usr/bin/env "), "\(script.path) does not name its interpreter")
            let head = script.lines.prefix(20)
            #expect(
                head.contains { $0.contains("Usage: \(script.path)") },
                "\(script.path) has no 'Usage: \(script.path)'")
        }
    }
}
