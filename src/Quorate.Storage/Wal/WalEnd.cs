namespace Quorate.Storage;

/// <summary>Whether frames may have followed the last readable one, in a WAL file that is now missing.</summary>
internal enum WalEndKind
{
    /// <summary>No missing file can have held a frame.</summary>
    Verified,

    /// <summary>No later file exists, as on a full disk. Nothing shows a loss, and nothing rules one out.</summary>
    Unverified,

    /// <summary>The next file has existed. It was lost, or release 0.1.0 deleted it unused.</summary>
    Gap,

    /// <summary>A file that held an acknowledged frame is missing.</summary>
    Lost,
}

/// <summary>
/// The rule by which both startup and salvage detect a missing file at the end of the WAL; see docs/format/wal.md.
/// </summary>
/// <param name="Kind">What the files and the slots prove.</param>
/// <param name="Segment">The id of the file that is missing, unless the end is verified.</param>
internal readonly record struct WalEnd(WalEndKind Kind, ulong Segment)
{
    /// <summary>Classifies the end of a log.</summary>
    /// <param name="names">The files in the WAL folder.</param>
    /// <param name="lastSegment">The segment of the last readable frame.</param>
    /// <param name="lastFrame">The number of that frame.</param>
    /// <param name="slot">The newest valid slot, if there is one.</param>
    public static WalEnd Of(IReadOnlyList<string> names, ulong lastSegment, ulong lastFrame, SlotState? slot)
    {
        if (slot is { Segment: var recorded } && recorded > lastSegment && !names.Contains(WalSegment.NameOf(recorded)))
        {
            return new WalEnd(WalEndKind.Lost, recorded);
        }

        // A frame in a later segment would have been acknowledged only after a newer slot had named that segment.
        var next = lastSegment + 1;
        var isLastRecorded = slot is { MayBeOutdated: false, Segment: var named } && named == lastSegment;
        if (isLastRecorded || names.Contains(WalSegment.NameOf(next)))
        {
            return new WalEnd(WalEndKind.Verified, next);
        }

        if (names.Any(name => WalSegment.IdOf(name) > next))
        {
            return new WalEnd(WalEndKind.Gap, next);
        }

        // A segment gets frames only after it has been renamed. A log with a single frame has never been in use.
        var isUnused = names.Contains(WalSegment.NameOf(next) + AtomicFile.TempExtension) || lastFrame <= 1;
        return new WalEnd(isUnused ? WalEndKind.Verified : WalEndKind.Unverified, next);
    }
}
