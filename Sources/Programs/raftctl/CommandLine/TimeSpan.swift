import ArgumentParser
import Console

/// A duration such as `90d` or `1h30m`, rounded up to whole seconds. A number without a unit means seconds.
struct TimeSpan: ExpressibleByArgument, CustomStringConvertible {
    let seconds: UInt64
    /// As it was typed, with a unit.
    let description: String

    init(seconds: UInt64) {
        self.seconds = seconds
        description = "\(seconds)s"
    }

    init?(argument: String) {
        guard let milliseconds = DurationText.milliseconds(argument, bareUnit: 1000) else { return nil }
        seconds = milliseconds / 1000 + (milliseconds.isMultiple(of: 1000) ? 0 : 1)
        description = argument.allSatisfy(\.isNumber) ? "\(argument)s" : argument
    }

    var defaultValueDescription: String { "\(seconds)" }
}
