using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.ColdReads;

/// <summary>The background scrubber logs disk errors before any client reads the affected data.</summary>
public sealed class ScrubberTests(ColdCluster.Scrubbing cluster) : IClassFixture<ColdCluster.Scrubbing>
{
    [Fact]
    public async Task Scrubber_logs_a_read_error_in_a_value_file()
    {
        cluster.Disk.FailsInBackground = true;

        await Wait.UntilAsync(() => cluster.Log.Lines.Any(IsReport));

        Assert.Contains(".seg: input/output error", cluster.Log.Lines.Single(IsReport));

        static bool IsReport(string line) => line.Contains("background check could not read");
    }
}
