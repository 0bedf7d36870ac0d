namespace Quorate.Cli.Ctl.Mirroring;

/// <summary>
/// Measures how long ago the source was first seen at a revision that the destination still lacks. It uses only the
/// local clock, and is thread-safe.
/// </summary>
internal sealed class MirrorLag(TimeProvider time)
{
    private const int SamplesMax = 4096;

    // A source that has not responded for this long may have accepted writes ever since its last response.
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private Queue<(long Revision, long At)> _pending = new();
    private (long Revision, long At) _latest = (0, time.GetTimestamp());
    private long _mirrored;

    public (TimeSpan Time, long Revisions, long SourceRevision) Read()
    {
        lock (_gate)
        {
            var isBehind = _pending.TryPeek(out var oldest);
            var age = time.GetElapsedTime(isBehind ? oldest.At : _latest.At);
            var revisions = Math.Max(0, _latest.Revision - _mirrored);
            return (isBehind || age > SilenceMax ? age : TimeSpan.Zero, revisions, _latest.Revision);
        }
    }

    /// <summary>Records the source's current revision.</summary>
    public void OnSampled(long revision)
    {
        lock (_gate)
        {
            if (revision < _latest.Revision)
            {
                // The source was restored, and may never reach the recorded revisions again.
                (_pending, _mirrored) = (new(_pending.Take(1).Select(oldest => (revision, oldest.At))), 0);
            }
            else if (_pending.Count == SamplesMax)
            {
                _pending = new(_pending.Chunk(2).Select(static two => (two[^1].Revision, two[0].At)));
            }

            _latest = (revision, time.GetTimestamp());
            if (revision > _mirrored)
            {
                _pending.Enqueue(_latest);
            }
        }
    }

    /// <summary>Records the revision of the source that the destination is equal to; 0 if there is none.</summary>
    public void OnMirrored(long revision)
    {
        lock (_gate)
        {
            _mirrored = revision;
            while (_pending.TryPeek(out var oldest) && oldest.Revision <= revision)
            {
                _pending.Dequeue();
            }
        }
    }
}
