#if !LIBFUZZER
import Glibc

/// Replaces libFuzzer's `main`, so that an ordinary build compiles and links this program.
@main
enum WithoutLibFuzzer {
    static func main() {
        print("raftfuzz was built without libFuzzer: run scripts/prove fuzz")
        exit(64)
    }
}
#endif
