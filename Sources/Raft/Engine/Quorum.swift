/// The arithmetic of majorities.
public enum Quorum {
    /// The highest value that a majority has reached.
    /// - Parameter values: one number for each voter; without voters the result is 0.
    public static func reached(_ values: [UInt64]) -> UInt64 {
        // Quadratic, but voters are few, and sorting would allocate.
        values.reduce(0) { best, value in
            value > best && values.count { $0 >= value } > values.count / 2 ? value : best
        }
    }

    public enum Verdict: Sendable, Equatable { case won, lost, pending }

    /// The state of an election with `granted` and `refused` votes out of `voters`.
    public static func verdict(granted: Int, refused: Int, voters: Int) -> Verdict {
        let majority = voters / 2 + 1
        if granted >= majority { return .won }
        return voters - refused < majority ? .lost : .pending
    }
}
