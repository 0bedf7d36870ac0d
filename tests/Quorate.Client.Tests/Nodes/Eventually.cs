namespace Quorate.Client.Tests.Nodes;

/// <summary>Waits for events that several client tests need.</summary>
internal static class Eventually
{
    /// <summary>Waits for the next background renewal of a lease, and fails if the lease is lost instead.</summary>
    public static async Task IsRenewedAsync(IKeptLease lease)
    {
        var before = ((KeptLease)lease).RenewedAt;
        await Wait.UntilAsync(() => ((KeptLease)lease).RenewedAt != before || lease.Lost.IsCancellationRequested);
        Assert.False(lease.Lost.IsCancellationRequested, "the lease is lost");
    }

    /// <summary>Waits until a token is cancelled.</summary>
    public static Task IsCancelledAsync(CancellationToken token) =>
        Wait.UntilAsync(() => token.IsCancellationRequested);
}
