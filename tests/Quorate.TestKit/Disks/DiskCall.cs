using Quorate.Storage;

namespace Quorate.TestKit;

/// <summary>The calls that a <see cref="FaultyDisk"/> reports. Those from <see cref="Create"/> on modify it.</summary>
public enum DiskOperation
{
    /// <summary>A file has been opened or created. This is the only call that is reported afterwards.</summary>
    Opened,
    Close,
    Read,
    Create,
    Write,
    GatherWrite,
    SetLength,
    Sync,
    Rename,
    Delete,
    CreateDirectory,
    DeleteDirectory,
    SyncDirectory,
}

/// <summary>A call to a <see cref="FaultyDisk"/>.</summary>
/// <param name="Operation">What was called.</param>
/// <param name="Path">The file or directory; for a rename, the new name.</param>
/// <param name="File">The underlying file, if the call is to an open file.</param>
/// <param name="Offset">Where a read or write starts.</param>
/// <param name="End">Where a read or write ends, or the length that is set.</param>
public sealed record DiskCall(DiskOperation Operation, string Path, IFile? File = null, long Offset = 0, long End = 0)
{
    public bool Modifies => Operation >= DiskOperation.Create;

    /// <summary>The file's length after a call that writes to it or resizes it, and otherwise null.</summary>
    public long? NewLength => Operation switch
    {
        DiskOperation.Write or DiskOperation.GatherWrite => Math.Max(File!.Length, End),
        DiskOperation.SetLength => End,
        _ => null,
    };

    /// <summary>A hook sets this to make a <see cref="DiskOperation.Write"/> silently store zeros.</summary>
    public bool IsLost { get; set; }

    /// <summary>Whether the call reads from the 4 KiB page with this number.</summary>
    public bool ReadsPage(long page) => Operation == DiskOperation.Read && Offset >> 12 <= page && page << 12 < End;
}
