/// Compares names, to suggest the intended one for a misspelled one.
public enum Spelling {
    /// The number of insertions, deletions, substitutions and swaps of neighbours that turn one text into the other.
    public static func distance(_ first: String, _ second: String) -> Int {
        let (left, right): ([UInt8], [UInt8]) = (Array(first.utf8), Array(second.utf8))
        var rows: [[Int]] = [Array(0...right.count)]
        for i in left.indices {
            var row: [Int] = [i + 1]
            for j in right.indices {
                var cost = min(rows[i][j + 1] + 1, row[j] + 1, rows[i][j] + (left[i] == right[j] ? 0 : 1))
                if i > 0, j > 0, left[i] == right[j - 1], left[i - 1] == right[j] {
                    cost = min(cost, rows[i - 1][j - 1] + 1)
                }
                row.append(cost)
            }
            rows.append(row)
        }
        return rows[left.count][right.count]
    }
}
