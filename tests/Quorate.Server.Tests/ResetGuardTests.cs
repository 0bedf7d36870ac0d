using Microsoft.AspNetCore.Connections;

namespace Quorate.Server.Tests;

public sealed class ResetGuardTests
{
    private static readonly CancellationToken Gone = new(canceled: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Connection_is_ended_only_when_its_resets_far_outnumber_its_calls(bool alsoCalls)
    {
        var connection = new Connection();
        var guard = new ResetGuard(connection);

        for (var i = 0; i < 2 * ResetGuard.ExcessMax; i++)
        {
            Assert.False(guard.Admits(Gone));
            Assert.True(!alsoCalls || guard.Admits(CancellationToken.None));
        }

        Assert.Equal(alsoCalls ? 0 : 1, connection.Aborts);
    }

    private sealed class Connection : DefaultConnectionContext
    {
        public int Aborts { get; private set; }

        public override void Abort(ConnectionAbortedException abortReason) => Aborts++;
    }
}
