namespace Quorate.Node;

/// <summary>
/// Estimates how long ago this member applied a log entry, and never overestimates. It keeps (applied index, time)
/// samples. An entry gets the time of the first sample at or after its index. Thread-safe.
/// </summary>
internal sealed class EntryAges
{
    private const int SamplesMax = 16 * 1024;
    private const int PartOfAge = 256;
    private readonly Lock _gate = new();
    private readonly List<(ulong Index, long Ms)> _samples = [];

    /// <summary>
    /// Records that all entries up to <c>applied</c> had been applied by <c>nowMs</c>. The caller must read the applied
    /// index first and the clock second. Otherwise an entry applied in between would seem older than it is.
    /// </summary>
    public void Record(ulong applied, long nowMs)
    {
        lock (_gate)
        {
            if (_samples.Count > 0 && _samples[^1].Index >= applied)
            {
                return;
            }

            _samples.Add((applied, nowMs));
            if (_samples.Count > SamplesMax)
            {
                ThinOut(nowMs);
            }
        }
    }

    /// <summary>
    /// A lower bound on the time since a log entry was applied; 0 if it is not yet recorded as applied.
    /// </summary>
    public long AgeMs(ulong index, long nowMs)
    {
        lock (_gate)
        {
            var low = 0;
            var high = _samples.Count;
            while (low < high)
            {
                var middle = (low + high) >> 1;
                if (_samples[middle].Index < index)
                {
                    low = middle + 1;
                }
                else
                {
                    high = middle;
                }
            }

            return low == _samples.Count ? 0 : Math.Max(0, nowMs - _samples[low].Ms);
        }
    }

    // Drops old samples that are close in time; the older the samples, the wider the gap allowed between them. An entry
    // whose sample is dropped takes the time of the next sample, which understates its age only slightly.
    private void ThinOut(long nowMs)
    {
        var kept = 1;
        for (var i = 1; i < _samples.Count; i++)
        {
            var isNewest = i == _samples.Count - 1;
            if (isNewest || IsGapTooWide(_samples[kept - 1].Ms, _samples[i + 1].Ms))
            {
                _samples[kept++] = _samples[i];
            }
        }

        _samples.RemoveRange(kept, _samples.Count - kept);

        bool IsGapTooWide(long previousMs, long nextMs) => nextMs - previousMs > (nowMs - nextMs) / PartOfAge;
    }
}
