namespace Quorate.Simulator;

/// <summary>
/// Generates lease operations. Clients keep renewing a few chosen leases and attaching keys to them, even after those
/// leases have expired. All other leases are left to expire.
/// </summary>
internal sealed class LeaseBook(SeedPlan plan, FaultTable table)
{
    private const int KeptMax = 10;
    private static readonly int[] Lives = [1, 1, 2, 2, 3, 4, 6, 10, 20];
    private readonly List<long> _kept = [];

    /// <summary>Decides whether a client's next operation is on a lease.</summary>
    public bool IsNext(SimRandom client) => plan.Has(FaultKind.LeaseEnded) && client.Chance(0.2);

    /// <summary>Picks the lease to attach a key to; 0 for none.</summary>
    public long DrawForKey(SimRandom client) =>
        plan.Has(FaultKind.LeaseEnded) && _kept.Count > 0 && client.Chance(0.3) ? client.Pick(_kept) : 0;

    /// <summary>Grants a lease, renews one, or revokes one.</summary>
    public Operation Draw(SimRandom client, int id, int clientNumber, int node, long now)
    {
        var draw = client.Below(20);
        if (_kept.Count == 0 || draw == 0)
        {
            return Grant(client, id, clientNumber, node, now);
        }

        var lease = client.Pick(_kept);
        var isRevoked = draw == 1 && plan.Has(FaultKind.LeaseRevoked);
        if (isRevoked)
        {
            // Forget the lease, so that it is never revoked twice. A revoke's log entry is identified only by the lease
            // ID, so two revokes could not be told apart.
            table.Count(FaultKind.LeaseRevoked);
            _kept.Remove(lease);
        }

        return new Operation
        {
            Id = id,
            Client = clientNumber,
            Node = node,
            InvokedUs = now,
            Lease = lease,
            Kind = isRevoked ? OperationKind.LeaseRevoke : OperationKind.LeaseRenew,
        };
    }

    private Operation Grant(SimRandom client, int id, int clientNumber, int node, long now)
    {
        if (_kept.Count == KeptMax)
        {
            _kept.RemoveAt(client.Below(KeptMax));
        }

        // Half of the IDs are negative, as with some third-party clients.
        var lease = id % 2 == 0 ? id : -id;
        _kept.Add(lease);
        return new Operation
        {
            Id = id,
            Client = clientNumber,
            Node = node,
            Kind = OperationKind.LeaseGrant,
            InvokedUs = now,
            Lease = lease,
            TimeToLive = client.Pick(Lives),
        };
    }
}
