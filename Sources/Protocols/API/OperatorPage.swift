import Bytes
public import HTTP
import Page

/// `GET /ui`: the operator's page, the same on every node. It holds no data: it asks `/v1` for them, with the token that its user gives it.
public struct OperatorPage: Sendable {
    public let response: HTTPResponse

    /// - Parameter sha256: computes a digest.
    public init(sha256: ([UInt8]) -> [UInt8]) {
        // Safe: the bytes are a constant of the program.
        let html = unsafe Array(UnsafeBufferPointer(start: page_bytes(), count: page_count()))
        response = HTTPResponse(
            .ok, contentType: "text/html; charset=utf-8",
            headers: [
                HTTPHeader("Content-Security-Policy", OperatorPage.policy(of: html, sha256)),
                HTTPHeader("X-Content-Type-Options", "nosniff"), HTTPHeader("Referrer-Policy", "no-referrer"),
            ],
            body: html)
    }

    /// Lets a page use its own styles and scripts, by their hashes, and nothing else (Content Security Policy Level 3, section 6.7.3).
    static func policy(of html: [UInt8], _ sha256: ([UInt8]) -> [UInt8]) -> String {
        let (scripts, styles) = (hashes(of: "script", in: html, sha256), hashes(of: "style", in: html, sha256))
        return """
            default-src 'none'; script-src \(scripts); style-src \(styles); connect-src 'self'; img-src data:; \
            base-uri 'none'; form-action 'none'; frame-ancestors 'none'
            """
    }

    private static func hashes(of element: String, in html: [UInt8], _ sha256: ([UInt8]) -> [UInt8]) -> String {
        contents(of: element, in: html).map { "'sha256-\(Base64.encode(sha256($0)))'" }.joined(separator: " ")
    }

    /// The texts of all elements of one name, with the line ends that browsers make of them.
    private static func contents(of element: String, in html: [UInt8]) -> [[UInt8]] {
        var found: [[UInt8]] = []
        var rest: ArraySlice<UInt8> = html[...]
        let opening: BytePattern = BytePattern(Array("<\(element)".utf8))
        let closing: BytePattern = BytePattern(Array("</\(element)>".utf8))
        while let begin = opening.end(in: rest), let tagEnd = rest.dropFirst(begin).firstIndex(of: UInt8(ascii: ">")),
            let length = closing.end(in: rest[tagEnd...])
        {
            let end: Int = tagEnd + length - closing.bytes.count
            found.append(rest[(tagEnd + 1)..<end].filter { $0 != UInt8(ascii: "\r") })
            rest = rest[end...]
        }
        return found
    }

    /// Leads browsers that were given the address alone.
    static let location = HTTPResponse(.seeOther, headers: [HTTPHeader("Location", "/ui")])
}
