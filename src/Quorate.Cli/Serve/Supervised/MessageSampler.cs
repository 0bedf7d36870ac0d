namespace Quorate.Cli.Serve.Supervised;

/// <summary>Selects the first few messages of each kind to each peer in every second, and counts the rest.</summary>
/// <remarks>
/// The seconds are those of the wall clock, which all nodes share. A sampled request is therefore usually followed by
/// its own response in the receiver's trace.
/// </remarks>
/// <typeparam name="TKey">Identifies a peer and a kind of message.</typeparam>
internal sealed class MessageSampler<TKey>(TimeProvider time)
    where TKey : notnull
{
    private readonly Lock _gate = new();
    private readonly Dictionary<TKey, (long Second, int Sampled, int Skipped)> _counts = [];

    /// <summary>
    /// Returns 0 if the message is skipped. Otherwise returns 1 plus the number skipped since the previous sample.
    /// </summary>
    public int Sample(TKey key, int perSecondMax)
    {
        var now = time.GetUtcNow().ToUnixTimeSeconds();
        lock (_gate)
        {
            var (second, sampled, skipped) = _counts.GetValueOrDefault(key);
            sampled = second == now ? sampled : 0;
            var isSampled = sampled < perSecondMax;
            _counts[key] = isSampled ? (now, sampled + 1, 0) : (now, sampled, skipped + 1);
            return isSampled ? skipped + 1 : 0;
        }
    }
}
