import PeerProtocol
import Raft

/// One node's view of all members of the cluster to be, itself included, and its comparison with another's.
struct MemberList {
    let identity: Identity
    /// Its own advertised address, and whether the operator chose it.
    let address: String
    let isAddressExplicit: Bool
    /// The others, with ids where given or learned. One nameless entry may be the node itself.
    let others: [PeerSpecification]
    /// The address under which others are known to list this node.
    var listedAddress: String?
    /// The entry of `others` that is known to be the node itself.
    var ownEntry: Int?
    /// True once every nameless address was tried, so that the node's own entry is known if it can be.
    var isExplored = true

    /// For people: itself and the others.
    var everybody: [PeerSpecification] {
        [PeerSpecification(nodeID: identity.nodeID, address: listedAddress ?? address)]
            + others.indices.filter { $0 != ownEntry }.map { others[$0] }
    }

    /// Which entries two lists have for each other.
    struct Matching: Equatable {
        /// In this list, the entry for the other node.
        let entryForTheOther: Int
        /// In the other list, the entry for this node.
        let entryForThis: Int
        /// In this list, the entry for this node itself, if it has one.
        let ownEntry: Int?
    }

    /// The entries by which two lists name the same members, or `nil` if the members differ, or cannot be told apart yet.
    ///
    /// Third parties are the same by id, or by address if one of the two entries is nameless. An entry known to reach the other node is
    /// that node's, whatever address it has, as long as it does not name somebody else. Otherwise a node's entry is found by its id, or
    /// by its address if it is nameless; and if the node has the default address, which nobody needs to list, its entry is the one
    /// nameless entry that is left over. A nameless entry with the address by which the other list knows the node is the node itself, and
    /// is passed over.
    /// - Parameters:
    ///   - entryForTheOther: the entry in this list that was dialled to reach the other node, if one was
    ///   - entryForThis: the entry in the other list that was dialled to reach this node, if one was
    /// - Complexity: O(n²) in the number of members
    func matching(_ other: MemberList, entryForTheOther: Int?, entryForThis: Int?) -> Matching? {
        let forTheOther = entryForTheOther ?? entry(for: other)
        let forThis = entryForThis ?? other.entry(for: self)
        guard forTheOther.map({ others[$0].mayName(other.identity) }) ?? true,
            forThis.map({ other.others[$0].mayName(identity) }) ?? true
        else { return nil }
        let ownEntry = ownEntry(at: forThis.map { other.others[$0].address })
        let theirOwnEntry = other.ownEntry(at: forTheOther.map { others[$0].address })
        let mine = others.indices.filter { $0 != forTheOther && $0 != ownEntry }
        let theirs = other.others.indices.filter { $0 != forThis && $0 != theirOwnEntry }
        let (mineLeft, theirsLeft) = unmatched(mine, theirs, of: other)
        // While this node may still be in its own list, the entry that is left over may be its own.
        guard let forTheOther = forTheOther ?? (isExplored ? leftover(mineLeft, for: other) : nil),
            let forThis = forThis ?? (isExplored ? other.leftover(theirsLeft, for: self) : nil),
            mineLeft.allSatisfy({ $0 == forTheOther }), theirsLeft.allSatisfy({ $0 == forThis })
        else { return nil }
        return Matching(entryForTheOther: forTheOther, entryForThis: forThis, ownEntry: ownEntry)
    }

    /// The entry for the node itself: the known one, or a nameless one with the address by which another list knows the node.
    private func ownEntry(at listed: String?) -> Int? {
        ownEntry ?? others.firstIndex { $0.nodeID == nil && $0.address == listed }
    }

    /// The entry that names `other`, or is nameless and has one of its addresses.
    private func entry(for other: MemberList) -> Int? {
        others.firstIndex { $0.nodeID == other.identity.nodeID }
            ?? others.firstIndex {
                $0.nodeID == nil && ($0.address == other.address || $0.address == other.listedAddress)
            }
    }

    /// The single entry left over, if it may be a node that goes by its default address.
    private func leftover(_ left: [Int], for other: MemberList) -> Int? {
        guard !other.isAddressExplicit, left.count == 1, others[left[0]].nodeID == nil else { return nil }
        return left[0]
    }

    /// The rest of both lists without the entries for the same third parties.
    private func unmatched(_ mine: [Int], _ theirs: [Int], of other: MemberList) -> (mine: [Int], theirs: [Int]) {
        var mine = mine
        var theirs = theirs
        // All ids before any address: a nameless entry must not take the place of a named one.
        for isSame in [PeerSpecification.haveSameID, PeerSpecification.haveSameAddress] {
            mine.removeAll { own in
                guard let place = theirs.firstIndex(where: { isSame(others[own], other.others[$0]) }) else {
                    return false
                }
                theirs.remove(at: place)
                return true
            }
        }
        return (mine, theirs)
    }
}

extension PeerSpecification {
    /// True if the entry can be that of a node with this identity.
    fileprivate func mayName(_ identity: Identity) -> Bool { nodeID == nil || nodeID == identity.nodeID }

    fileprivate static func haveSameID(_ one: PeerSpecification, _ other: PeerSpecification) -> Bool {
        one.nodeID != nil && one.nodeID == other.nodeID
    }

    /// Named on both sides, the ids decide.
    fileprivate static func haveSameAddress(_ one: PeerSpecification, _ other: PeerSpecification) -> Bool {
        (one.nodeID == nil || other.nodeID == nil) && one.address == other.address
    }
}
