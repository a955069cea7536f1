/// The limits of a page of a list.
public enum PageLimit {
    /// The number of items if the request does not say.
    public static let standard = 100
    /// The number of items that a request may ask for.
    public static let range = 1...1000
    /// The size of all keys and values, or texts, in bytes.
    public static let maxBytes = 4 << 20
}
