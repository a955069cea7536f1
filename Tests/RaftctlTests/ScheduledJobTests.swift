import Bytes
import Testing

@testable import raftctl

@Suite struct ScheduledJobTests {
    /// Both jobs have been monitored, since the off-site one ran first.
    @Test(arguments: ["s3:main", "s3:offsite"]) func ofTwoEqualJobsOnlyThatWithTheLogIsMonitored(location: String)
        throws
    {
        let state: JSONValue = [
            "interval": JSONValue(UInt64(3600)), "schedule_met": true, "last": ["location": "s3:main"],
            "continuous": ["location": "s3:main"],
        ]
        let job = ScheduledJob(location: location, interval: 3600, wasMonitored: true, backups: [])
        #expect(job.isMonitored(by: try #require(state.object)) == (location == "s3:main"))
    }
}
