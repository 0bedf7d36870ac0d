using Quorate.Storage;

namespace Quorate.Node.Tests.Store;

/// <summary>
/// A disk with a fixed capacity and no page cache. It counts the store's open segment files, and reads of them.
/// </summary>
internal sealed class MeteredDisk(IFileSystem files) : FaultyDisk(files)
{
    public long TotalBytes { get; set; } = 1L << 40;

    /// <summary>A test can increase this to simulate the files of other programs.</summary>
    public long UsedBytes { get; set; }

    public DiskRoom Room => new(TotalBytes - UsedBytes, TotalBytes);

    public int OpenSegments { get; private set; }

    public int SegmentReads { get; private set; }

    public int RejectedWrites { get; private set; }

    protected override void OnCall(DiskCall diskCall)
    {
        var segments = diskCall.Path.EndsWith(".seg", StringComparison.Ordinal) ? 1 : 0;
        switch (diskCall.Operation)
        {
            case DiskOperation.Opened:
                OpenSegments += segments;
                break;
            case DiskOperation.Close:
                OpenSegments -= segments;
                break;
            case DiskOperation.Read:
                SegmentReads += segments;
                break;
            case DiskOperation.Rename or DiskOperation.Delete when FileExists(diskCall.Path):
                using (var file = Files.Open(diskCall.Path, writable: false))
                {
                    UsedBytes -= file.Length;
                }

                break;
            case DiskOperation.Write or DiskOperation.GatherWrite or DiskOperation.SetLength:
                var growth = diskCall.NewLength!.Value - diskCall.File!.Length;
                if (growth > Room.FreeBytes)
                {
                    RejectedWrites++;
                    throw new DiskFullException(diskCall.Path, inner: null);
                }

                UsedBytes += growth;
                break;
        }
    }
}
