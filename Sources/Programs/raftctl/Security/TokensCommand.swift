import ArgumentParser
import Bytes
import Console
import HTTP
import TLS

/// `raftctl token`: says which clients may do what.
struct TokensCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token", abstract: "Manages access tokens.",
        discussion: """
            Creating the first token enables authentication: every node then rejects requests without a token. To \
            allow some unauthenticated requests, grant permissions to the token `anonymous`, which has no secret.
            """,
        subcommands: [
            CreateTokenCommand.self, ListTokensCommand.self, RotateTokenCommand.self, RevokeTokenCommand.self,
            OpenClusterCommand.self,
        ])

    /// The name for requests without a token.
    static let anonymous = "anonymous"

    static func path(_ name: String) -> String { "/v1/tokens/" + RequestTarget.percentEncoded(name.utf8) }
}

/// `raftctl token create`: makes a token, and prints it.
struct CreateTokenCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "create", abstract: "Creates a token and prints its secret, which is shown only once.",
        discussion: """
            LIST has REST API paths without /v1/, separated by commas or line breaks, such as kv/app/*, sessions/alpha, \
            heaps/*, metrics. A trailing * matches any suffix, and * alone matches all keys, sessions, heaps and leases. Write \
            permission includes read permission.
            """)

    @Argument(help: "The token's name, such as that of its client.")
    var name: String

    @OptionGroup var rights: TokenRights

    @Option(
        help: ArgumentHelp(
            "The time until the token expires, such as 90d or 12h. Without it, the token never expires.",
            valueName: "time"))
    var expires: TimeSpan?

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let token = name == TokensCommand.anonymous ? nil : BearerToken.random()
        var body = JSONObject()
        body["name"] = .string(name)
        if let token { body.identify(token) }
        rights.write(to: &body)
        if let expires { body["expires_in"] = JSONValue(expires.seconds) }
        let request = HTTPClientRequest.json(.post, "/v1/tokens", JSONValue.object(body).encoded)
        let answer = try client.send(request, to: .cluster, effect: .once).document()
        let end = expires.map { ", for \($0)" } ?? ""
        let sender = token == nil ? "unauthenticated clients" : name
        cluster.report(token, of: name, answer, "\(sender) may \(rights)\(end)")
    }
}

/// `raftctl token rotate`: gives a token a new secret.
struct RotateTokenCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "rotate", abstract: "Creates a new secret for a token and prints it. It is shown only once.",
        discussion: "The old secret stays valid for a grace period, so that clients can be updated one at a time.")

    @Argument(help: "The token's name.")
    var name: String

    @Option(help: ArgumentHelp("How long the old secret stays valid, such as 10m; 1h by default.", valueName: "time"))
    var overlap: TimeSpan?

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let token = BearerToken.random()
        var body = JSONObject()
        body.identify(token)
        if let overlap { body["overlap"] = JSONValue(overlap.seconds) }
        let request = HTTPClientRequest.json(
            .post, TokensCommand.path(name) + "/rotate", JSONValue.object(body).encoded)
        let answer = try client.send(request, to: .cluster, effect: .once).document()
        cluster.report(
            token, of: name, answer, "the old secret of \(name) expires in \(overlap?.description ?? "1h")")
    }
}

/// `raftctl token revoke`: deletes a token.
struct RevokeTokenCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "revoke", abstract: "Revokes a token, so that requests with it are rejected.",
        discussion: "Authentication stays enabled after the last token is revoked. See `raftctl token open`.")

    @Argument(help: "The token's name.")
    var name: String

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let request = HTTPClientRequest(.delete, TokensCommand.path(name))
        let answer = try client.send(request, to: .cluster, effect: .once).document()
        switch cluster.output {
        case .table: Console.say(answer["deleted"]?.bool == true ? "\(name) is revoked" : "token \(name) did not exist")
        case .json: Console.say(JSONValue.object(answer).text)
        }
    }
}

/// `raftctl token open`: deletes all tokens, and lets everybody in again.
struct OpenClusterCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "open", abstract: "Deletes all tokens and disables authentication.")

    @Flag(help: "Confirm the deletion.")
    var yes = false

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard yes else {
            throw ValidationError(
                "this deletes all tokens and gives full access to any client that can reach a node; confirm with --yes")
        }
    }

    func run(on client: ClusterClient) throws {
        let request = HTTPClientRequest(.delete, "/v1/tokens?confirm=open")
        _ = try client.send(request, to: .cluster, effect: .once).document()
        reportDone("all tokens are deleted: any client that can reach a node has full access")
    }
}

extension BearerToken {
    fileprivate static func random() -> BearerToken {
        // Boxed for the thread sanitizer, as in `OperatorToken`.
        var system: any RandomNumberGenerator = SystemRandomNumberGenerator()
        return BearerToken(from: &system)
    }
}

extension JSONObject {
    /// Adds what the cluster keeps of a token: its id and its digest, never its text.
    fileprivate mutating func identify(_ token: BearerToken) {
        self["id"] = .string(token.idText)
        self["sha256"] = .string(Hex.encode(SHA256.digest(token.text)))
    }
}

extension ClusterOptions {
    /// Prints a new token alone on standard output, so that it can go to a file.
    fileprivate func report(_ token: BearerToken?, of name: String, _ answer: JSONObject, _ meaning: String) {
        switch output {
        case .table:
            Console.complain(meaning)
            if let token { Console.say(String(decoding: token.text, as: UTF8.self)) }
        case .json:
            var object = JSONObject()
            object["name"] = .string(name)
            if let token {
                object["id"] = .string(token.idText)
                object["token"] = .string(String(decoding: token.text, as: UTF8.self))
            }
            object["revision"] = answer["revision"] ?? .null
            Console.say(JSONValue.object(object).text)
        }
    }
}
