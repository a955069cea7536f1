/// Points in time as text, in UTC and the Gregorian calendar.
public enum UTCTime {
    private static let secondsADay: UInt64 = 86_400

    /// RFC 3339 with milliseconds, such as `2026-01-02T03:04:05.678Z`; years beyond 9999 have more digits.
    ///
    /// The names of backups have this text, so it must not depend on how a library rounds.
    /// - Parameter milliseconds: since 1970, without leap seconds.
    public static func text(milliseconds: UInt64) -> String {
        var quoted: [UInt8] = []
        appendQuoted(milliseconds: milliseconds, to: &quoted)
        return String(decoding: quoted.dropFirst().dropLast(), as: UTF8.self)
    }

    /// Appends ``text(milliseconds:)`` as a JSON string.
    static func appendQuoted(milliseconds: UInt64, to json: inout [UInt8]) {
        let seconds = milliseconds / 1000
        let (year, month, day) = date(daysSince1970: seconds / secondsADay)
        // The largest year has nine digits.
        json.append(atMost: 31) { output in
            @inline(__always) func field(_ separator: StaticString, _ number: UInt64, digitCount: Int = 2) {
                output.append(separator)
                output.appendDecimal(number, digitCount: digitCount)
            }
            field("\"", year, digitCount: year <= 9999 ? 4 : String(year).utf8.count)
            field("-", month)
            field("-", day)
            field("T", seconds / 3600 % 24)
            field(":", seconds / 60 % 60)
            field(":", seconds % 60)
            field(".", milliseconds % 1000, digitCount: 3)
            output.append("Z\"")
        }
    }

    /// The form of HTTP's `Date` (RFC 9110, section 5.6.7), such as `Fri, 02 Jan 2026 03:04:05 GMT`.
    /// - Parameter seconds: since 1970, without leap seconds.
    public static func httpDate(seconds: UInt64) -> String {
        let days = seconds / secondsADay
        let (year, month, day) = date(daysSince1970: days)
        // 1970 began on a Thursday.
        let weekday = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"][Int(days % 7)]
        let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
        return "\(weekday), \(padded(day, 2)) \(months[Int(month) - 1]) \(padded(year, 4)) \(clock(seconds)) GMT"
    }

    /// Parses RFC 3339, or a date alone, or a time without seconds. A time without a zone is in UTC. An offset may
    /// lack its colon. Foundation's parser reads only one of these forms, and accepts February 30 and trailing text.
    /// - Returns: milliseconds since 1970; `nil` for other text and earlier times.
    public static func milliseconds(_ text: String) -> UInt64? {
        var rest: ArraySlice<UInt8> = ArraySlice(text.utf8)
        func skip(_ characters: String) -> Bool {
            guard let first = rest.first, characters.utf8.contains(first) else { return false }
            rest.removeFirst()
            return true
        }
        func number(_ digits: Int, below limit: Int64) -> Int64? {
            guard rest.count >= digits, rest.prefix(digits).allSatisfy({ 0x30...0x39 ~= $0 }) else { return nil }
            let value: Int64 = rest.prefix(digits).reduce(0) { $0 * 10 + Int64($1 - 0x30) }
            rest.removeFirst(digits)
            return value < limit ? value : nil
        }
        func minutes(needsColon: Bool = true) -> Int64? {
            guard let hour = number(2, below: 24), skip(":") || !needsColon, let minute = number(2, below: 60) else {
                return nil
            }
            return hour * 60 + minute
        }
        guard let year = number(4, below: 10_000), skip("-"), let month = number(2, below: 13), skip("-"),
            let day = number(2, below: 32), let days = daysSince1970(year, month, day)
        else { return nil }
        var total: Int64 = days * 86_400_000
        if skip("Tt ") {
            guard let time = minutes(), let second = skip(":") ? number(2, below: 60) : 0 else { return nil }
            total += (time * 60 + second) * 1000
            var unit: Int64 = skip(".") ? 100 : -1
            while unit >= 0, let digit = number(1, below: 10) { (total, unit) = (total + digit * unit, unit / 10) }
            if let sign: Int64 = skip("+") ? -1 : skip("-") ? 1 : nil {
                guard let offset = minutes(needsColon: false) else { return nil }
                total += sign * offset * 60_000
            } else if skip("Zz"), !rest.isEmpty {
                return nil
            }
        }
        return rest.isEmpty ? UInt64(exactly: total) : nil
    }

    /// The inverse of ``date(daysSince1970:)``; `nil` for a day that does not exist.
    private static func daysSince1970(_ year: Int64, _ month: Int64, _ day: Int64) -> Int64? {
        let years: Int64 = month <= 2 ? year - 1 : year
        let dayOfYear: Int64 = (153 * ((month + 9) % 12) + 2) / 5 + day - 1
        let days: Int64 = years * 365 + years / 4 - years / 100 + years / 400 + dayOfYear - 719_468
        guard days >= 0, date(daysSince1970: UInt64(days)) == (UInt64(year), UInt64(month), UInt64(day)) else {
            return nil
        }
        return days
    }

    private static func clock(_ seconds: UInt64) -> String {
        [seconds / 3600 % 24, seconds / 60 % 60, seconds % 60].map { padded($0, 2) }.joined(separator: ":")
    }

    /// The date in the Gregorian calendar. Years are counted from March on, so that the leap day is the last of its year (Hinnant,
    /// "chrono-compatible low-level date algorithms", 2013).
    private static func date(daysSince1970 days: UInt64) -> (year: UInt64, month: UInt64, day: UInt64) {
        let sinceMarch0 = days + 719_468
        let (era, dayOfEra) = (sinceMarch0 / 146_097, sinceMarch0 % 146_097)
        let yearOfEra = (dayOfEra - dayOfEra / 1460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
        let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
        let monthSinceMarch = (5 * dayOfYear + 2) / 153
        let day = dayOfYear - (153 * monthSinceMarch + 2) / 5 + 1
        let month = monthSinceMarch < 10 ? monthSinceMarch + 3 : monthSinceMarch - 9
        return (era * 400 + yearOfEra + (month <= 2 ? 1 : 0), month, day)
    }

    private static func padded(_ number: UInt64, _ width: Int) -> String {
        let digits = String(number)
        return String(repeating: "0", count: max(0, width - digits.count)) + digits
    }
}
