public import Bytes
public import HTTP

/// The body of `GET /metrics` in the Prometheus text format, version 0.0.4.
public struct MetricsDocument {
    private var text = ""

    public init() {}

    public var response: HTTPResponse {
        HTTPResponse(.ok, contentType: "text/plain; version=0.0.4; charset=utf-8", body: Array(text.utf8))
    }

    public mutating func add(_ name: String, _ type: String, _ help: String, _ value: UInt64, labels: String = "") {
        header(name, type, help)
        line(name, labels, String(value))
    }

    public mutating func add(_ name: String, _ type: String, _ help: String, seconds nanoseconds: UInt64) {
        header(name, type, help)
        line(name, "", MetricsDocument.seconds(nanoseconds))
    }

    /// Adds a gauge in seconds, with one series for each label value.
    public mutating func add(_ name: String, _ help: String, by label: String, nanoseconds values: [(String, UInt64)]) {
        guard !values.isEmpty else { return }
        header(name, "gauge", help)
        for (labelValue, value) in values { line(name, "\(label)=\"\(labelValue)\"", MetricsDocument.seconds(value)) }
    }

    /// Adds a metric with one series for each label value.
    public mutating func add(
        _ name: String, _ type: String, _ help: String, by label: String, _ values: [(String, UInt64)]
    ) {
        header(name, type, help)
        for (labelValue, value) in values { line(name, "\(label)=\"\(labelValue)\"", String(value)) }
    }

    /// Adds a metric with one series for each text of labels.
    mutating func add(_ name: String, _ type: String, _ help: String, series: [(labels: String, value: UInt64)]) {
        guard !series.isEmpty else { return }
        header(name, type, help)
        for (labels, value) in series { line(name, labels, String(value)) }
    }

    public mutating func add(_ name: String, _ help: String, _ histogram: Histogram) {
        header(name, "histogram", help)
        var sum: UInt64 = 0
        for (bound, count) in zip(Histogram.bounds, histogram.counts) {
            sum += count
            line("\(name)_bucket", "le=\"\(MetricsDocument.seconds(bound))\"", String(sum))
        }
        sum += histogram.counts[Histogram.bounds.count]
        line("\(name)_bucket", "le=\"+Inf\"", String(sum))
        line("\(name)_sum", "", MetricsDocument.seconds(histogram.totalNanoseconds))
        line("\(name)_count", "", String(sum))
    }

    /// The same for values in seconds.
    mutating func add(_ name: String, _ type: String, _ help: String, times: [(labels: String, nanoseconds: UInt64)]) {
        guard !times.isEmpty else { return }
        header(name, type, help)
        for (labels, nanoseconds) in times { line(name, labels, MetricsDocument.seconds(nanoseconds)) }
    }

    /// A label value: the text format escapes backslashes, quotes and line feeds.
    static func escaped(_ text: [UInt8]) -> String {
        let bytes = text.flatMap { byte -> [UInt8] in
            switch byte {
            case UInt8(ascii: "\\"), UInt8(ascii: "\""): [UInt8(ascii: "\\"), byte]
            case UInt8(ascii: "\n"): Array(#"\n"#.utf8)
            default: [byte]
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    private mutating func header(_ name: String, _ type: String, _ help: String) {
        text += "# HELP \(name) \(help)\n# TYPE \(name) \(type)\n"
    }

    private mutating func line(_ name: String, _ labels: String, _ value: String) {
        let series = labels.isEmpty ? name : "\(name){\(labels)}"
        text += "\(series) \(value)\n"
    }

    private static func seconds(_ nanoseconds: UInt64) -> String {
        String(Double(nanoseconds) / 1_000_000_000)
    }
}
