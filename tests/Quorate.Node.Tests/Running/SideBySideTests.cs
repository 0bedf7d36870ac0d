namespace Quorate.Node.Tests.Running;

/// <summary>
/// Two startup tasks run in parallel, but the caller gets the same exception as if they had run in sequence.
/// </summary>
public sealed class SideBySideTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact]
    public void Both_actions_run_concurrently()
    {
        using var both = new Barrier(2);

        SideBySide.Run(() => Assert.True(both.SignalAndWait(Limit)), () => Assert.True(both.SignalAndWait(Limit)));
    }

    [Fact]
    public void Exception_of_the_second_action_is_thrown_to_the_caller() =>
        Assert.Throws<FormatException>(() => SideBySide.Run(() => { }, () => throw new FormatException()));

    [Fact]
    public void If_both_actions_throw_the_exception_of_the_first_action_is_thrown_after_both_end()
    {
        using var firstFails = new ManualResetEventSlim();
        var hasEnded = false;

        Assert.Throws<IOException>(() => SideBySide.Run(
            () =>
            {
                firstFails.Set();
                throw new IOException();
            },
            () =>
            {
                hasEnded = firstFails.Wait(Limit);
                throw new FormatException();
            }));

        Assert.True(hasEnded);
    }
}
