import ArgumentParser
import Bytes
import Console
import Glibc
import TLS

/// `raftctl cert`: makes and shows certificates. It needs no cluster.
struct CertificateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cert", abstract: "Creates and shows certificates. Needs no cluster.",
        subcommands: [NewAuthorityCommand.self, IssueCertificateCommand.self, ShowCertificateCommand.self])

    /// Seconds since 1970.
    static var now: Int64 { Int64(time(nil)) }
}

/// `raftctl cert new`: makes the authority of a cluster.
struct NewAuthorityCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "new",
        abstract: "Creates a cluster's certificate authority (CA): a certificate and its key in one file.",
        discussion: """
            Pass the file to every node with --cluster-ca; each node issues its own certificate from it. Anyone who \
            has the key can impersonate a node.
            """)

    @Argument(help: "The output file, such as cluster.pem. It must not exist.")
    var file: String

    func run() throws {
        try ToolFailure.reported {
            var random = SystemRandomNumberGenerator()
            // Two authorities in one file differ by name.
            let name = "raftd cluster " + Hex.encode(random.next() as UInt64).prefix(8)
            let text = try TLSError.told("cannot create \(name)") { () throws(TLSError) in
                try CertificateAuthority.makePEM(name: name, now: CertificateCommand.now)
            }
            try NewFile.write(text, to: file)
            Console.say("\(file) contains the certificate of \"\(name)\" and its key: keep it secret")
        }
    }
}

/// `raftctl cert issue`: makes a certificate for a node or a server.
struct IssueCertificateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "issue", abstract: "Issues a certificate and its key, for --cluster-cert, --http-cert or a proxy.",
        discussion: "Not needed for nodes that have the CA's key in --cluster-ca: they issue their own.")

    @Option(help: ArgumentHelp("The CA's certificate and key.", valueName: "file"))
    var ca: String

    @Option(help: ArgumentHelp("The --node-id of the node, or the name of the server.", valueName: "node"))
    var name: String

    @Option(
        help: ArgumentHelp(
            "Comma-separated host names and IP addresses for which the certificate is valid.", valueName: "list"))
    var names: [String] = []

    @Option(help: ArgumentHelp("The validity period in days.", valueName: "n"))
    var days = 365

    @Argument(help: "The output file for the certificate and key. It must not exist.")
    var out: String

    func validate() throws {
        guard (1...36_500).contains(days) else { throw ValidationError("--days must be 1 to 36500") }
        guard !name.isEmpty else { throw ValidationError("--name cannot be empty") }
    }

    func run() throws {
        try ToolFailure.reported {
            let authority = try CertificateAuthority(file: ca)
            guard authority.canIssue else {
                throw ToolFailure("\(ca) has no private key, which is required to issue certificates")
            }
            let all = [name] + names.flatMap { $0.split(separator: ",") }.map { String($0.filter { $0 != " " }) }
            let text = try TLSError.told("cannot issue a certificate for \(name)") { () throws(TLSError) in
                try authority.issuePEM(names: all, days: days, now: CertificateCommand.now)
            }
            try NewFile.write(text, to: out)
            Console.say(
                "\(out) contains the certificate of \(all.joined(separator: ", ")) and its key, valid for \(ShownText.count(days, "day"))"
            )
        }
    }
}

/// `raftctl cert show`: shows what certificates say.
struct ShowCertificateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Shows the subject, issuer, host names and validity of the certificates in a file.")

    @Argument(help: "A PEM file with certificates.")
    var file: String

    @Option(name: OutputFormat.names, help: OutputFormat.help)
    var output = OutputFormat.table

    func run() throws {
        try ToolFailure.reported {
            let text = try StandardIO.readPEM(file: file)
            let certificates = try TLSError.told(file) { () throws(TLSError) in try Certificate.all(inPEM: text) }
            guard !certificates.isEmpty else { throw ToolFailure("\(file) contains no certificate") }
            let reports = certificates.map { CertificateReport($0, now: CertificateCommand.now) }
            switch output {
            case .table: Console.say(reports.map(\.text).joined(separator: "\n\n"))
            case .json:
                var object = JSONObject()
                object["certificates"] = .array(reports.map { .object($0.document) })
                Console.say(JSONValue.object(object).text)
            }
        }
    }
}

extension TLSError {
    /// Runs `body`. Its error becomes the command's, behind `what`.
    fileprivate static func told<Result>(
        _ what: String, _ body: () throws(TLSError) -> Result
    ) throws(ToolFailure) -> Result {
        do {
            return try body()
        } catch {
            throw ToolFailure("\(what): \(error)")
        }
    }
}
