namespace Quorate.Simulator;

/// <summary>
/// Checks that a client requested each committed lease renewal. The log does not identify the client, because renewals
/// of one lease have equal bytes and may share an entry. A request that succeeded is matched by the log index in its
/// response. Each committed renewal that is left over must match a request with an unknown outcome.
/// </summary>
internal sealed class RenewalBook
{
    private readonly SortedDictionary<ulong, List<long>> _unnamed = [];
    private readonly Dictionary<long, int> _unknown = [];

    /// <summary>Records a committed entry that renews these leases.</summary>
    public void Committed(ulong index, IEnumerable<long> leases) => _unnamed.Add(index, [.. leases]);

    /// <summary>
    /// Matches a client's successful renewal request to the log entry that its response names. Returns false if that
    /// entry does not renew the lease, or if other requests have already matched its renewals of the lease.
    /// </summary>
    public bool TryName(Operation renewal) =>
        _unnamed.TryGetValue(renewal.Index, out var leases) && leases.Remove(renewal.Lease);

    /// <summary>Records a renewal whose outcome is unknown.</summary>
    public void NoteUnknown(Operation renewal) =>
        _unknown[renewal.Lease] = _unknown.GetValueOrDefault(renewal.Lease) + 1;

    /// <summary>Returns the first committed renewal that matches no client request, or null if all match.</summary>
    public (ulong Index, long Lease)? FindUnasked()
    {
        var left = new Dictionary<long, int>(_unknown);
        foreach (var (index, lease) in _unnamed.SelectMany(entry => entry.Value.Select(lease => (entry.Key, lease))))
        {
            if (left.GetValueOrDefault(lease) == 0)
            {
                return (index, lease);
            }

            left[lease]--;
        }

        return null;
    }
}
