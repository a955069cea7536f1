import Bytes
import HTTP
import StateMachine

// etcd's clients may write keys that are no text. Lists and watches show them in Base64.

extension JSONWriter {
    /// Writes a key as `key`, or as `key_base64` if it is not UTF-8 or has a NUL.
    mutating func pair(key: [UInt8]) {
        if Key.isText(key) { pair("key", utf8: key) } else { pair("key_base64", Base64.encode(key)) }
    }

    /// Writes the end of a page of keys as a text that a client passes back: one that is no text as a NUL and its Base64.
    mutating func pair(nextKey key: [UInt8]?) {
        pair("next", optional: key.map { Key.isText($0) ? $0 : [0] + Base64.encode($0).utf8 })
    }
}

extension APIRequest {
    /// The parameter `start_after` of a list of keys.
    var startAfterKey: [UInt8]? {
        parameters.first("start_after").map { $0.first == 0 ? Base64.decode($0.dropFirst()) ?? $0 : $0 }
    }
}
