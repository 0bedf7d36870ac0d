namespace Quorate.Storage;

/// <summary>
/// Decides which of the frames on disk belong to the log. Several can have one number: the two copies of a frame, or a
/// torn write and the frame that replaced it. A torn write looks complete if only its padding or one byte is wrong.
/// </summary>
internal sealed class SalvagedChain
{
    private readonly SalvageFiles _files;
    private readonly ILookup<ulong, SalvagedFrame> _byNumber;
    private readonly ChainEnd? _durable;

    /// <summary>Selects the frames, and reports their corrected bytes.</summary>
    /// <param name="files">Collects the findings.</param>
    /// <param name="found">All frames on disk.</param>
    /// <param name="durable">The last frame that is known to be durable, if any.</param>
    public SalvagedChain(SalvageFiles files, IEnumerable<SalvagedFrame> found, ChainEnd? durable)
    {
        (_files, _byNumber, _durable) = (files, found.ToLookup(static frame => frame.Header.Number), durable);
        foreach (var frames in _byNumber.OrderBy(static frames => frames.Key))
        {
            var candidates = frames.Where(MayBeInChain).ToList();
            var complete = candidates.Where(static frame => frame.DamagedAt is null)
                .DistinctBy(static frame => frame.Header.Hash()).ToList();
            IsEndAmbiguous = complete.Count > 1;
            if (IsEndAmbiguous)
            {
                complete.ForEach(ReportAmbiguous);
            }
            else if (candidates.MaxBy(static frame => (frame.IsReliable, frame.DamagedAt is null)) is { } best)
            {
                Frames.Add(best);
                candidates.FindAll(frame => frame.Header.Hash() == best.Header.Hash()).ForEach(ReportCorrections);
            }
        }
    }

    /// <summary>The best copy of each frame, in order.</summary>
    public List<SalvagedFrame> Frames { get; } = [];

    /// <summary>Whether the last frame is left out, because it cannot be told from a torn write.</summary>
    public bool IsEndAmbiguous { get; }

    // The next frame has this frame's hash, and so does the record of the last durable one.
    private bool MayBeInChain(SalvagedFrame frame)
    {
        var (number, hash) = (frame.Header.Number, frame.Header.Hash());
        return _byNumber.Contains(number + 1)
            ? _byNumber[number + 1].Any(next => next.Header.PreviousHash == hash)
            : _durable?.Number != number || _durable?.Hash == hash;
    }

    private void ReportAmbiguous(SalvagedFrame frame) => _files.Report(
        frame.Path, frame.Header.Offset,
        $"batch {frame.Header.Number} exists in different versions, and nothing shows which one was acknowledged");

    private void ReportCorrections(SalvagedFrame frame) => frame.Corrections.ForEach(
        offset => _files.Report(frame.Path, offset, "one byte is wrong; its checksum restores it"));
}
