namespace Quorate.Simulator.Tests;

/// <summary>Creates the operations on one lease, for the tests of the lease checkers.</summary>
internal static class TenSecondLease
{
    /// <summary>Returns an operation that the cluster itself proposes after the given log index.</summary>
    public static Operation OperationAfter(ulong index, OperationKind kind, ulong renewedAt) => new()
    {
        Id = -(int)index,
        Client = -1,
        Node = -1,
        Kind = kind,
        InvokedUs = 0,
        Lease = 7,
        TimeToLive = 10,
        RenewedAt = renewedAt,
    };
}
