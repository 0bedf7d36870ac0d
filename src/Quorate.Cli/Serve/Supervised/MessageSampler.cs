namespace Quorate.Cli.Serve.Supervised;

/// <summary>
/// Samples messages for tracing. Each second, it selects the first few per peer and message kind, and only counts the
/// rest.
/// </summary>
/// <remarks>
/// All nodes restart their counts on the same wall-clock second. So if one node samples a request, the receiving node
/// usually samples the matching response.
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
