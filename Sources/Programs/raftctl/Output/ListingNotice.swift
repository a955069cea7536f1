import Console
import Glibc

/// Explains on stderr why a listing has fewer items than its reader may expect.
enum ListingNotice {
    /// Reports that a limit has cut the output.
    /// - Parameter isExpected: true for machine-readable output with an explicit `--limit`. Scripts may treat anything
    ///   on stderr as an error, so only a terminal gets that notice.
    static func cut(_ notice: @autoclosure () -> String, isExpected: Bool) {
        if !isExpected || isatty(STDERR_FILENO) == 1 { Console.complain(notice()) }
    }

    /// Names the intended command if the argument is the verb of `NOUN list`. Running it instead would give a script
    /// all names where it asked for one prefix.
    static func misplacedVerb(_ argument: String, takenAs meaning: String, toList items: String, run command: String) {
        guard CommandPath.listVerbs.contains(argument) else { return }
        Console.complain("`\(argument)` was taken as \(meaning): to list all \(items), run raftctl \(command)")
    }
}
