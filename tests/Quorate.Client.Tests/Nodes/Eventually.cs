namespace Quorate.Client.Tests.Nodes;

/// <summary>Waits for a condition; the limit is far beyond what a slow machine needs.</summary>
internal static class Eventually
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    public static Task HoldsAsync(Func<bool> condition) => Wait.UntilAsync(condition, Limit);

    public static Task HoldsAsync(Func<Task<bool>> condition) => Wait.UntilAsync(condition, Limit);

    /// <summary>Waits for the next background renewal of a lease, and fails if the lease is lost instead.</summary>
    public static async Task IsRenewedAsync(IKeptLease lease)
    {
        var before = ((KeptLease)lease).RenewedAt;
        await HoldsAsync(() => ((KeptLease)lease).RenewedAt != before || lease.Lost.IsCancellationRequested);
        Assert.False(lease.Lost.IsCancellationRequested, "the lease is lost");
    }

    /// <summary>Waits until a token is cancelled.</summary>
    public static Task IsCancelledAsync(CancellationToken token) => HoldsAsync(() => token.IsCancellationRequested);
}
