import ArgumentParser
import Console
import Startup

/// `raftctl local-access`, for the packaged backup job: prints the ``LocalAccess`` of a node as lines of `name=value`.
struct LocalAccessCommand: ParsableCommand {
    static let configuration = CommandConfiguration(commandName: "local-access", shouldDisplay: false)

    @Argument(help: "The node's configuration file.")
    var file: String

    func run() throws {
        try ToolFailure.reported {
            let access = try Result { () throws(StartFailure) in try LocalAccess(configurationPath: file) }
                .mapError { ToolFailure($0.message) }.get()
            Console.say(
                """
                url=\(access.url ?? "")
                tls=\(access.usesTLS)
                ca=\(access.clusterAuthority ?? "")
                external_certificate=\(access.hasExternalCertificate)
                token_file=\(access.operatorToken)
                """)
        }
    }
}
