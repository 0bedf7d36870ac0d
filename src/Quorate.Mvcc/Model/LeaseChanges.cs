namespace Quorate.Mvcc;

/// <summary>What the last batch of entries did to leases. Belongs to the writer, and is not replicated.</summary>
internal sealed class LeaseChanges
{
    /// <summary>The ids of the leases that were granted.</summary>
    public List<long> Granted { get; } = [];

    /// <summary>The number of renewals by clients.</summary>
    public int Renewed { get; set; }

    /// <summary>The number of leases that were revoked or expired.</summary>
    public int Revoked { get; set; }

    /// <summary>The number of leases that expired.</summary>
    public int Expired { get; set; }

    /// <summary>Resets the recorded changes for the next batch.</summary>
    public void Clear()
    {
        Granted.Clear();
        Renewed = 0;
        Revoked = 0;
        Expired = 0;
    }
}
