import API
import HTTP
import Startup

extension Options {
    /// The check of requests from web pages.
    var originValidator: OriginValidator {
        OriginValidator(
            ownNames: [nodeID] + (cluster.map { [$0.advertiseAddress.host] } ?? []) + clientURLs.map(\.address.host),
            hosts: allowedHosts,
            origins: allowedOrigins, scheme: security.clientCertificate == nil ? "http" : "https")
    }
}
