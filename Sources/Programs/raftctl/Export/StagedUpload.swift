import Export
import HTTP

/// The contents of an imported file, in a temporary file so that an upload can be retried.
final class StagedUpload: FileUpload {
    private let client: ClusterClient
    private let folder: StagingFolder
    private let file: FileSink

    init(to client: ClusterClient) throws {
        self.client = client
        folder = try StagingFolder.temporary()
        file = try FileSink(folder.newPath())
    }

    func append(_ bytes: [UInt8]) throws { try file.append(bytes) }

    func send(_ request: HTTPClientRequest) throws -> HTTPClientResponse {
        try file.flush()
        return try client.upload(request, from: try UploadSource(file.path))
    }
}
