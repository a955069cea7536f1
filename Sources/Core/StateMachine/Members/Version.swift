/// The version of the programs, shown by `--version`, `/raft/status` and `/openapi.json`.
public enum Version {
    public static let current = "0.13.0"
}
