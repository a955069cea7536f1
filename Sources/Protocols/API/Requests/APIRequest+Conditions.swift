import HTTP
import StateMachine

/// `If-Match` and `If-None-Match`, for keys and the contents of heaps. Each throws 400 for what its method does not take.
extension APIRequest {
    func ifMatch() throws(APIError) -> Condition {
        switch try EntityTags(http.headers.allBytes("if-match"), header: "If-Match") {
        case .none: return .none
        case .any: return .exists
        case .list(let tags): return .matchesAny(revisions: tags.compactMap { $0.isWeak ? nil : $0.revision })
        }
    }

    func putCondition() throws(APIError) -> Condition {
        let condition = try ifMatch()
        guard let tags = try EntityTags(http.headers.allBytes("if-none-match"), header: "If-None-Match") else {
            return condition
        }
        guard case .any = tags, case .none = condition else {
            throw .badRequest(
                "invalid_precondition", "\(http.methodText) accepts either If-Match or `If-None-Match: *`")
        }
        return .absent
    }
}
