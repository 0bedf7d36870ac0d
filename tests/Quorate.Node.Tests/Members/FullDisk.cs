using Quorate.Storage;

namespace Quorate.Node.Tests.Members;

/// <summary>
/// A disk with injectable faults. While it is full, files can be overwritten and deleted, but cannot be created or
/// grow. It can also fail reads or lose writes.
/// </summary>
internal sealed class FullDisk
{
    public bool IsFull { get; set; }

    /// <summary>Whether an overwrite needs free space too, as on btrfs.</summary>
    public bool IsCopyOnWrite { get; set; }

    /// <summary>The name suffix of unreadable files, or null.</summary>
    public string? Unreadable { get; set; }

    /// <summary>
    /// Limits read errors in the <c>Unreadable</c> files to the 4 KiB block with this number. If null, every read of
    /// those files fails.
    /// </summary>
    public long? BadBlock { get; set; }

    /// <summary>If set, the next write to a file whose name contains this text is silently lost.</summary>
    public string? Forgets { get; set; }

    /// <summary>Wraps a file system so that its operations are subject to this disk's faults.</summary>
    public IFileSystem Over(IFileSystem files) => new FaultyDisk(files, OnCall);

    private void OnCall(DiskCall call)
    {
        if (IsFull && (call.Operation == DiskOperation.Create
            || (call.NewLength is { } length && (IsCopyOnWrite || length > call.File!.Length))))
        {
            throw new DiskFullException(call.Path, inner: null);
        }

        if (Unreadable is { } end && call.Path.EndsWith(end, StringComparison.Ordinal)
            && (BadBlock is { } bad ? call.ReadsPage(bad) : call.Operation == DiskOperation.Read))
        {
            throw new StorageException(call.Path, "Input/output error", inner: null);
        }

        if (call.Operation == DiskOperation.Write && Forgets is { } part
            && call.Path.Contains(part, StringComparison.Ordinal))
        {
            (Forgets, call.IsLost) = (null, true);
        }
    }
}
