using Quorate.Client.Tests.Nodes;

namespace Quorate.Client.Tests.Transactions;

/// <summary>Options with timeouts long enough for a stalled machine.</summary>
internal static class Patient
{
    public static TransactionOptions Options { get; } = new()
    {
        TimeLimit = TimeSpan.FromHours(1),
        Retry = new RetryOptions { FirstPause = TimeSpan.FromMilliseconds(1) },
    };

    public static QuorateClientOptions Client { get; } = new()
    {
        CallTimeout = Wait.Limit,
        ConnectTimeout = Wait.Limit,
    };

    /// <summary>Asserts that a call fails for this reason.</summary>
    public static async Task<QuorateException> FailsAsync(QuorateErrorReason reason, Func<Task> call)
    {
        var fault = await Assert.ThrowsAsync<QuorateException>(call);
        Assert.True(fault.Reason == reason, $"{fault.Reason}: {fault.Message}");
        return fault;
    }
}
