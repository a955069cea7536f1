import ArgumentParser

/// An integer option that shows its default in the help, and knows whether the user has given a value.
struct DefaultedNumber: ExpressibleByArgument {
    private let fallback: Int
    /// `nil` if the option is absent.
    let given: Int?

    init(default fallback: Int) {
        self.fallback = fallback
        given = nil
    }

    init?(argument: String) {
        guard let number = Int(argument) else { return nil }
        fallback = number
        given = number
    }

    var value: Int { given ?? fallback }

    var defaultValueDescription: String { String(fallback) }
}
