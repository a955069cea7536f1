import ArgumentParser
import Bytes
import Glibc

/// A point in time on the command line.
enum TimeArgument {
    /// Parses RFC 3339, and the variants that date, journalctl, systemctl and PostgreSQL print.
    /// - Returns: Unix time in milliseconds.
    static func milliseconds(_ text: String) -> UInt64? {
        var text: String = SavedText.trimmed(text).replacing(",", with: ".")
        text.replace(/^[A-Z][a-z]{2}[ ]/, with: "")
        text.replace(/[ ]?UTC$/, with: "Z")
        text.replace(/(:[\d.]+)[ ]?([+-]\d\d):?(\d\d)?$/) { "\($0.1)\($0.2):\($0.3 ?? "00")" }
        return UTCTime.milliseconds(text)
    }

    /// Rejects a time without a zone, unless it means the same in UTC and in the local zone.
    static func validateZone(_ text: String, of option: String) throws {
        guard let time = milliseconds(text), !text.contains(/[Zz]|UTC|:.*[+-]/) else { return }
        var seconds = time_t(time / 1000)
        var local = tm()
        tzset()
        guard localtime_r(&seconds, &local) != nil, local.tm_gmtoff != 0 else { return }
        throw ValidationError(
            "\(option) `\(text)` has no zone, and this machine does not use UTC: give one, as in 2026-12-24T18:00Z or 2026-12-24T19:00+01:00"
        )
    }

    static func validate(_ text: String?, of option: String) throws {
        guard let text else { return }
        guard milliseconds(text) == nil else { return try validateZone(text, of: option) }
        throw ValidationError(
            "\(option) `\(text)` is not a valid time: use the format 2026-12-24T18:00:00Z, or 2026-12-24T19:00:00+01:00"
        )
    }
}
