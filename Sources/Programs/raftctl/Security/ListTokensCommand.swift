import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl token list`: shows all tokens, without their secrets.
struct ListTokensCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "Lists the tokens with their permissions and expiry times.")

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let request = HTTPClientRequest(.get, "/v1/tokens")
        let answer = try client.send(request, to: .cluster, effect: .none).document()
        switch cluster.output {
        case .json: Console.say(JSONValue.object(answer).text)
        case .table:
            let tokens = answer["tokens"]?.array?.compactMap(\.object) ?? []
            if !tokens.isEmpty { Console.say(TextTable([TokenRow.head] + tokens.map(TokenRow.cells)).text) }
            let isClosed = answer["closed"]?.bool ?? !tokens.isEmpty
            if !isClosed {
                Console.say(
                    "authentication is disabled: any client has full access, except at nodes with require-tokens")
            }
            if isClosed, tokens.isEmpty {
                Console.say(
                    "authentication is enabled, but no tokens exist: only each node's operator-token is accepted")
            }
        }
    }
}

/// A token of the API as a row of a table.
private enum TokenRow {
    static let head = ["NAME", "WRITES", "READS", "CREATED", "BY", "EXPIRES", "SECRETS"]

    static func cells(_ token: JSONObject) -> [String] {
        let isAdministrator = token["admin"]?.bool == true
        return [
            shown(token["name"]),
            isAdministrator ? "everything" : list(token["write"]),
            isAdministrator ? "everything" : list(token["read"]),
            date(token["created_at"]), shown(token["created_by"]), date(token["expires_at"]),
            secrets(token["secrets"]),
        ]
    }

    /// The ids of the secrets. One that was replaced has its end behind it.
    private static func secrets(_ value: JSONValue?) -> String {
        let secrets = value?.array?.compactMap(\.object) ?? []
        let texts = secrets.map { secret in
            let end = secret["expires_at"]?.string.map { " until \(ShownText.shown(Array($0.utf8)))" } ?? ""
            return shown(secret["id"]) + end
        }
        return texts.isEmpty ? "-" : texts.joined(separator: ", ")
    }

    private static func list(_ value: JSONValue?) -> String {
        let paths = value?.array?.compactMap(\.string) ?? []
        return paths.isEmpty ? "-" : ShownText.shown(Array(paths.joined(separator: ",").utf8), limit: 256)
    }

    /// The day of a time in RFC 3339.
    private static func date(_ value: JSONValue?) -> String {
        value?.string.map { ShownText.shown(Array($0.prefix(10).utf8)) } ?? "-"
    }

    private static func shown(_ value: JSONValue?) -> String {
        value?.string.map { ShownText.shown(Array($0.utf8)) } ?? "-"
    }
}
