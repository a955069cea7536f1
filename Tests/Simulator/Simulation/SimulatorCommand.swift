/// The command line of `raftsim`.
public enum SimulatorCommand {
    static let usage = """
        usage: raftsim run --seed S [--runs K] [--nodes N[-M]] [--faults [--only KIND] [--moves] [--skip LIST]]
                           [--without-sync] [--json] [--log]
               raftsim plan --seed S [--nodes N[-M]] [--only KIND]
               raftsim crash-points ...
               raftsim check-history FILE...
               raftsim requests FILE...

        Runs clusters of real replicas under a virtual clock, network and disks, and checks what they promise.
          run          K runs of 20 virtual seconds, with seeds from S on; with --faults everything goes wrong that can, as each
                       seed plans; --skip leaves out faults of the plan, by number, as in 3,7-9
          --moves      machines that start again together have other addresses then, and lost disks are replaced by operators
          plan         prints what goes wrong in the run with this seed
          requests     serves the HTTP requests of each file as one batch, on three nodes without faults
          --only       nothing but the kinds of faults whose names begin so, and many of them: crash, clock, ...
          --nodes      how many form the cluster: so many, or between N and M as the seed has it; default 3
          --json       the sums of all runs as one line of JSON, at the end
          --log        what the nodes and the faults of the run had to say
          --without-sync   takes the sync out of every disk: a run with crashes must fail then
        Exit status: 0 all promises held, 1 one was broken, 64 usage.
        """

    /// Runs what `arguments` (without the program) ask for.
    /// - Parameters:
    ///   - source: how files are read that `arguments` name.
    ///   - note: takes a line that must be out before the next step, in case that one ends the program.
    /// - Returns: the exit status.
    public static func main(
        _ arguments: [String], reading source: HistoryCommand.FileSource, note: @escaping (String) -> Void
    ) -> Int32 {
        let rest = Array(arguments.dropFirst())
        switch arguments.first {
        case "crash-points": return CrashPointCommand.run(rest)
        case "check-history": return HistoryCommand.run(rest, reading: source)
        case "requests" where !rest.isEmpty: return RequestsCommand.run(rest, reading: source)
        default: return runTrials(arguments, note: note)
        }
    }

    private static func runTrials(_ arguments: [String], note: @escaping (String) -> Void) -> Int32 {
        guard let options = TrialOptions(arguments) else {
            print(usage)
            return 64
        }
        switch options.mode {
        case .run: return TrialCommand(options: options, note: note).run()
        case .plan:
            for trial in options.trials { for item in trial.plan.items { print(item) } }
            return 0
        }
    }
}
