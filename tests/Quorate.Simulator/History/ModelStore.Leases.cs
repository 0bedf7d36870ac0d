using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <content>The reference model's leases and their keys. The model never expires a lease on its own.</content>
internal sealed partial class ModelStore
{
    private readonly SortedDictionary<long, Lease> _leases = [];

    /// <summary>The leases, by ascending id.</summary>
    public IReadOnlyCollection<Lease> Leases => _leases.Values;

    private bool LacksLease(Operation put) => put.Lease != 0 && !_leases.ContainsKey(put.Lease);

    private ModelAnswer DoWithLease(Operation operation)
    {
        if (operation.Batch is { } batch)
        {
            foreach (var renewed in batch.Ids.Where(_leases.ContainsKey))
            {
                _leases[renewed] = _leases[renewed] with { RenewedAt = AppliedIndex };
            }

            return new ModelAnswer { NotRenewed = [.. batch.Ids.Where(missing => !_leases.ContainsKey(missing))] };
        }

        var id = operation.Lease;
        var exists = _leases.TryGetValue(id, out var lease);
        if (exists == (operation.Kind == OperationKind.LeaseGrant))
        {
            return new ModelAnswer { IsRejected = true };
        }

        switch (operation.Kind)
        {
            case OperationKind.LeaseGrant:
                _leases[id] = new Lease(id, operation.TimeToLive, AppliedIndex);
                return default;
            case OperationKind.LeaseRenew:
                _leases[id] = lease with { RenewedAt = AppliedIndex };
                return default;
            case OperationKind.LeaseRevoke when operation.RenewedAt == 0 || operation.RenewedAt == lease.RenewedAt:
                _leases.Remove(id);
                var keys = Range("", "\uffff", Revision).FindAll(pair => pair.Lease == id);
                return new ModelAnswer { Ended = lease, Deleted = Delete(keys) };
            default:
                return default;
        }
    }
}
