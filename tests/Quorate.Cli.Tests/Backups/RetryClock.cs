namespace Quorate.Cli.Tests.Backups;

/// <summary>A fake clock whose timers fire at once, because the retry loops block the test's thread.</summary>
internal sealed class RetryClock() : FakeTimeProvider(DateTimeOffset.UtcNow)
{
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        System.CreateTimer(callback, state, TimeSpan.Zero, period);
}
