using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Node.Tests.Store;

namespace Quorate.Node.Tests.Checks;

/// <summary>
/// A scrub (the background scan for damaged values) completes despite interruptions. One pass takes 1,000 ticks here.
/// </summary>
public sealed class ScrubTests : IDisposable
{
    private const int Keys = 100, Bytes = 500;

    private readonly TestCluster _cluster = new() { Clock = TestClock.Create() };
    private readonly TestNode _node;

    public ScrubTests()
    {
        _node = _cluster.Add(1);
        _node.UseMeteredDisk(segmentBytes: 4096);
        _node.Options = new()
        {
            Name = "n1",
            DataDirectory = TestNode.Path,
            InitialCluster = [],
            SegmentBytes = 64 << 10,
            ScrubStepBytes = Bytes,
        };
        _node.Start();
        _cluster.UntilLed();
        for (var key = 0; key < Keys; key++)
        {
            _node.Propose(
                CommandCodec.ToBytes(new PutCommand(MeteredSteps.KeyOf(key), MeteredSteps.ValueOf(key, Bytes))));
        }

        _cluster.Tick(20);
    }

    private long CompletedAt => _node.Member.Figures().ScrubCompletedAt;

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Scrub_reaches_damage_in_the_last_keys_despite_frequent_compactions_or_restarts(bool restarts)
    {
        Damage(key: 90);

        for (var round = 0; round < 8 && _node.Host.Status.Damage is null; round++)
        {
            if (restarts)
            {
                Restart();
            }
            else
            {
                _cluster.PutValue(Keys, bytes: 1);
                _cluster.Apply(new CompactCommand());
            }

            _cluster.Tick(350);
        }

        Assert.NotNull(_node.Host.Status.Damage);
    }

    [Fact]
    public void Scrub_continues_after_a_damaged_value_and_persists_its_completion_time()
    {
        Damage(key: 3);
        Damage(key: 90);

        _cluster.Until(() => CompletedAt > 0);

        var now = _cluster.Clock!.GetUtcNow().ToUnixTimeSeconds();
        Assert.Equal(2, _node.Host.Status.Damage?.Files);
        Restart();
        Assert.Equal(now, CompletedAt);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "Simulator")]
    public void Scrub_runs_once_a_day_by_default(bool restarts)
    {
        _cluster.Until(() => CompletedAt > 0);
        var completions = new HashSet<long> { CompletedAt };

        // Each round lasts two hours, and has enough ticks for a whole pass.
        for (var round = 0; round < 24; round++)
        {
            _cluster.Clock!.Advance(TimeSpan.FromMilliseconds((2 * 3_600_000) - (restarts ? 15_000 : 80_000)));
            if (restarts)
            {
                Restart();
            }

            _cluster.Tick(restarts ? 1500 : 8000);
            completions.Add(CompletedAt);
        }

        Assert.Equal(3, completions.Count);
    }

    [Fact]
    public void Members_that_started_at_different_times_scrub_together()
    {
        var (clock, ticks) = (TestClock.Create(), new LoopClock());
        var options = _node.Options!;
        ScrubSchedule Start() => new(options, new MemberTime(clock, ticks, options.TickInterval), clusterId: 5000);
        var early = Start();
        clock.Advance(TimeSpan.FromMilliseconds(86_400_000 - 6000));
        var late = Start();

        Assert.Equal((100, 100), (early.TicksToWait, late.TicksToWait));
    }

    private void Restart()
    {
        _node.Stop();
        _node.Start();
    }

    private void Damage(int key) => Assert.Contains(
        Rot.FilesOf(_node, "snapshots", ".seg"),
        path => Rot.FlipFirst(_node.Files, path, MeteredSteps.ValueOf(key, 1)));
}
