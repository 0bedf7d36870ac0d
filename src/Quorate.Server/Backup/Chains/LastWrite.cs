using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>An entry of the newest revision in a file. All members of a cluster save the same bytes for it.</summary>
internal sealed record LastWrite(byte[] Key, byte[] Value)
{
    private Revision Revision => BackupSchema.DecodeRevision(Key).Revision;

    /// <summary>Returns null if the file has no entry of its own revision.</summary>
    public static LastWrite? Of(BackupState state) => state.VersionEntries
        .Where(entry => BackupSchema.DecodeRevision(entry.Key.Span).Revision == state.Revision)
        .Select(static entry => new LastWrite(entry.Key.ToArray(), entry.Value.ToArray())).FirstOrDefault();

    /// <summary>Whether a file that reaches this write's revision has it; null if that part is compacted.</summary>
    public bool? IsIn(BackupState state)
    {
        if (state.VersionEntries.Any(IsSame))
        {
            return true;
        }

        // A cluster that was restored with a bump never had a revision below that.
        return Revision > state.OldestRevision || Revision < state.BumpMarker ? false : null;
    }

    private bool IsSame(BoltEntry entry) => entry.Key.Span.SequenceEqual(Key) && entry.Value.Span.SequenceEqual(Value);
}
