import Diagnostics
import Requests
import StateMachine
import Testing

@testable import Node

@Suite struct BackupMonitorTests {
    @Test func eachNoticeIsLoggedOnce() {
        var (monitor, state) = (BackupMonitor(), StateMachine())
        #expect([0, 1].map { monitor.check(state.backups, now: $0)?.level } == [.info, nil])
        state.perform(.backup(.begin(id: 1, interval: 1000)))
        let times = [1999, 2000, 3000].map { state.lastTimestamp + $0 }
        #expect(times.map { monitor.check(state.backups, now: $0)?.level } == [nil, .warning, nil])
    }
}
