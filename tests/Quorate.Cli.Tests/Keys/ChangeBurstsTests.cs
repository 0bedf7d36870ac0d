using Quorate.Cli.Ctl.Keys;

namespace Quorate.Cli.Tests.Keys;

public sealed class ChangeBurstsTests
{
    [Theory]
    [InlineData(new[] { 0 }, "1 at 10")]
    [InlineData(new[] { 0, 9, 18 }, "3 at 28")]
    [InlineData(new[] { 0, 11 }, "1 at 10, 2 at 21")]
    [InlineData(new[] { 0, 8, 16, 24, 32, 40, 48, 56 }, "7 at 50, 8 at 66")]
    public async Task Burst_ends_when_changes_are_quiet_or_it_is_overdue(int[] changeSeconds, string expected)
    {
        var clock = new ScriptedClock(changeSeconds);
        var bursts = new ChangeBursts(TimeSpan.FromSeconds(10), clock);
        clock.OnChange = bursts.Add;
        var ends = new List<string>();

        while (clock.TryAdvanceToNextChange())
        {
            var revision = await bursts.WaitAsync(CancellationToken.None).WaitAsync(Wait.Limit);
            ends.Add($"{revision} at {clock.GetTimestamp()}");
        }

        Assert.Equal(expected, string.Join(", ", ends));
    }

    /// <summary>Jumps to the end of each delay, and reports the changes that are due on the way.</summary>
    private sealed class ScriptedClock(int[] changeSeconds) : TimeProvider
    {
        private long _seconds;
        private int _changes;

        public Action<long>? OnChange { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => _seconds;

        public bool TryAdvanceToNextChange()
        {
            if (_changes == changeSeconds.Length)
            {
                return false;
            }

            _seconds = changeSeconds[_changes++];
            OnChange!(_changes);
            return true;
        }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var end = _seconds + (long)dueTime.TotalSeconds;
            while (_changes < changeSeconds.Length && changeSeconds[_changes] <= end)
            {
                TryAdvanceToNextChange();
            }

            _seconds = end;
            return System.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
