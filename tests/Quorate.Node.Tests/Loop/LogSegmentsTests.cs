using System.Text;
using Quorate.Mvcc;
using Quorate.Node.Tests.Members;

namespace Quorate.Node.Tests.Loop;

/// <summary>
/// Tests that writes roll over to new WAL segments without timer ticks. Like real threads, the node's loops run only
/// when they are signalled.
/// </summary>
public sealed class LogSegmentsTests : IDisposable
{
    private readonly TestCluster _cluster = new();
    private readonly TestNode _node;
    private readonly bool[] _signalled = [true, true, true];

    public LogSegmentsTests()
    {
        StartMember self = new("n1", [TestCluster.UrlOf(1)]);
        _node = _cluster.Add(1, self);
        _node.Options = new MemberOptions
        {
            Name = "n1",
            DataDirectory = TestNode.Path,
            InitialCluster = [self],
            SegmentBytes = 16 * 1024,
        };
        _node.Start();
        _cluster.Until(() => _node.Leads);
        _node.Host.OnSignals(HostSignals.None with
        {
            Node = _ => _signalled[0] = true,
            Apply = () => _signalled[1] = true,
            Background = () => _signalled[2] = true,
        });
    }

    [Fact]
    public void Puts_do_not_stall_when_a_WAL_segment_fills_up()
    {
        for (var at = 0; at < 50; at++)
        {
            var put = _node.Put($"key {at}");
            Run();

            Assert.True(put.IsTold, $"put {at} waits for a segment");
        }
    }

    [Fact]
    public void Put_larger_than_the_WAL_segment_size_gets_its_own_segment()
    {
        var command = new PutCommand(Encoding.UTF8.GetBytes("large"), new byte[100_000]);

        var put = _node.Propose(CommandCodec.ToBytes(command));
        Run();

        Assert.True(put.IsTold);
        Assert.True(put.Outcome.IsDone);
    }

    public void Dispose() => _cluster.Dispose();

    private void Run()
    {
        while (Pump(0, _node.Host.PumpNode) | Pump(1, _node.Host.PumpApply) | Pump(2, _node.Host.PumpBackground)
            | _node.RunDisk())
        {
        }
    }

    // Like a real thread, run until idle and then only when signalled.
    private bool Pump(int thread, Func<int, int> pump)
    {
        if (!_signalled[thread])
        {
            return false;
        }

        _signalled[thread] = false;
        while (pump(16) > 0)
        {
        }

        return true;
    }
}
