import ArgumentParser

enum OutputFormat: String, ExpressibleByArgument, CaseIterable {
    case table
    case json

    static var names: NameSpecification { [.customShort("o", allowingJoined: true), .customLong("output")] }
    static var help: ArgumentHelp { ArgumentHelp("The output format.", valueName: "table|json") }

    /// True for `-ojson` and `-otable`.
    static func isJoinedOption(_ word: String) -> Bool { allCases.contains { word == "-o" + $0.rawValue } }
}
