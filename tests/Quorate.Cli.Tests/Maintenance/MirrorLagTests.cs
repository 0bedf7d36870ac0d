using Quorate.Cli.Ctl.Mirroring;

namespace Quorate.Cli.Tests.Maintenance;

public sealed class MirrorLagTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly MirrorLag _lag;

    public MirrorLagTests() => _lag = new MirrorLag(_clock);

    [Theory]
    [InlineData(10, 10, 0)]
    [InlineData(10, 4, 5)]
    [InlineData(100_000, 0, 99_999)]
    public void Lag_is_the_age_of_the_oldest_missing_revision(int latest, int mirrored, int seconds)
    {
        for (var revision = 1; revision <= latest; revision++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            _lag.OnSampled(revision);
        }

        _lag.OnMirrored(mirrored);

        Assert.Equal((TimeSpan.FromSeconds(seconds), latest - mirrored, latest), _lag.Read());
    }

    [Fact]
    public void Lag_grows_while_the_source_is_silent()
    {
        _lag.OnSampled(5);
        _lag.OnMirrored(5);

        _clock.Advance(TimeSpan.FromSeconds(30));

        Assert.Equal(TimeSpan.FromSeconds(30), _lag.Read().Time);
    }

    [Fact]
    public void Revisions_that_a_restore_has_discarded_do_not_count()
    {
        _lag.OnSampled(100);
        _clock.Advance(TimeSpan.FromSeconds(30));
        _lag.OnSampled(5);

        _lag.OnMirrored(5);

        Assert.Equal(TimeSpan.Zero, _lag.Read().Time);
    }
}
