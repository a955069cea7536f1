/// The way in which a search compares its text.
public enum SearchMode: String, CaseIterable, Sendable {
    /// The whole text in any value, ignoring case.
    case substring
    /// All words in the visible text and the title, also ignoring accents and Unicode forms.
    case words
}
