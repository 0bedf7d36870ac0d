using System.Collections.Concurrent;
using Quorate.Cli.Errors;
using Quorate.Cli.Terminal;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Printing;

/// <summary>
/// Looks up the remaining TTLs for a table of keys. Unlike a stale read, a lookup needs a leader, so a failure only
/// leaves the TTLs unknown.
/// </summary>
internal sealed class RemainingTtls(ClientCall call)
{
    private const int ConcurrentLookupsMax = 16;

    // Each lookup is a request, and keys with a TTL usually have a lease each.
    private const int LookupsMax = 100;
    private const string Unknown = "?";

    private readonly ConcurrentDictionary<LeaseId, string> _cells = new();
    private int _lookupsLeft = LookupsMax;
    private bool _hasWarned;

    public static TableColumn Column { get; } = new("ttl", 1) { IsNumber = true };

    /// <summary>Whether any key of the last lookup has a lease.</summary>
    public bool HasLeases => !_cells.IsEmpty;

    /// <summary>The remaining seconds, or an empty string for a key without a lease.</summary>
    public string CellOf(KeyValue key) => _cells.GetValueOrDefault(key.Lease, "");

    /// <summary>Appends the TTL's cell or column to a row, unless no key has a lease.</summary>
    public T[] AddTo<T>(T[] row, T ttl) => HasLeases ? [.. row, ttl] : row;

    /// <summary>Replaces the known TTLs with those of <paramref name="keys"/>.</summary>
    public async Task LookUpAsync(IReadOnlyList<KeyValue> keys, CancellationToken cancellationToken)
    {
        _cells.Clear();
        foreach (var key in keys.Where(static key => key.Lease != LeaseId.None))
        {
            _cells[key.Lease] = Unknown;
        }

        LeaseId[] leases = [.. keys.Select(static key => key.Lease).Distinct().Where(_cells.ContainsKey)];
        var wanted = leases[..Math.Min(leases.Length, _lookupsLeft)];
        _lookupsLeft -= wanted.Length;
        try
        {
            var limits = new ParallelOptions
            {
                MaxDegreeOfParallelism = ConcurrentLookupsMax,
                CancellationToken = cancellationToken,
            };
            await Parallel.ForEachAsync(wanted, limits, LookUpOneAsync);
        }
        catch (QuorateException error)
        {
            // Do not delay each later table of the range with the same failure.
            _lookupsLeft = 0;
            ExplainUnknown($"it could not be read: {error.Message}");
        }

        if (wanted.Length < leases.Length)
        {
            ExplainUnknown($"it is read only for the first {LookupsMax} leases; get fewer keys to see it");
        }
    }

    private void ExplainUnknown(string reason)
    {
        if (!_hasWarned)
        {
            _hasWarned = true;
            call.Context.Warn($"a ttl of {Unknown} means that {reason}");
        }
    }

    private async ValueTask LookUpOneAsync(LeaseId lease, CancellationToken cancellationToken)
    {
        try
        {
            var status = await call.Client.Lease.GetAsync(lease, cancellationToken: cancellationToken);
            _cells[lease] = $"{(long)status.Remaining.TotalSeconds}";
        }
        catch (QuorateException error) when (error.Reason == QuorateErrorReason.LeaseNotFound)
        {
            // The lease has ended since the key was read.
            _cells[lease] = "0";
        }
    }
}
