namespace Quorate.Storage;

/// <summary>
/// Decides which of the frames on disk belong to the log. Several can have one number: the two copies of a frame, or a
/// torn write and the frame that replaced it. The torn one may look complete, because salvage corrects single bytes.
/// </summary>
internal static class SalvagedChain
{
    /// <summary>Returns the best copy of each frame of the log, in order.</summary>
    /// <param name="found">All frames, in the order of their segments and offsets.</param>
    /// <param name="durable">The last frame that is known to be durable, if any.</param>
    public static List<SalvagedFrame> Select(IEnumerable<SalvagedFrame> found, ChainEnd? durable)
    {
        var byNumber = found.ToLookup(static frame => frame.Header.Number);

        // Of equally good frames, MaxBy returns the first. A frame that begins a later segment would be recorded as
        // durable, had it been acknowledged.
        return
        [
            .. byNumber.OrderBy(static frames => frames.Key)
                .Select(frames => frames.Where(MayBeInChain)
                    .MaxBy(static frame => (frame.IsReliable, frame.DamagedAt is null)))
                .OfType<SalvagedFrame>(),
        ];

        bool MayBeInChain(SalvagedFrame frame)
        {
            var (number, hash) = (frame.Header.Number, frame.Header.Hash());
            return byNumber.Contains(number + 1)
                ? byNumber[number + 1].Any(next => next.Header.PreviousHash == hash)
                : durable?.Number != number || durable?.Hash == hash;
        }
    }
}
