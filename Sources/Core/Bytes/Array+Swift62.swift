#if compiler(<6.3)
extension Array {
    /// Substitutes for the method that Swift 6.3 adds. It checks the capacity for each element instead of once.
    @inlinable
    mutating func append(addingCapacity _: Int, initializingWith appendElements: (inout Self) -> Void) {
        appendElements(&self)
    }
}
#endif
