namespace Quorate.Storage;

/// <summary>Settings of the <c>LogArena</c>, which holds recent log records in chunks of memory.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LogArenaOptions
{
    /// <summary>The chunk size in bytes. A record that exceeds it gets a larger chunk. Default 1 MiB.</summary>
    public int ChunkBytes { get; init; } = 1024 * 1024;

    /// <summary>How many bytes of recent records are cached for slow peers. Default 32 MiB.</summary>
    public long CacheBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>The maximum number of empty chunks kept for reuse. Default 16.</summary>
    public int FreeChunksMax { get; init; } = 16;

    /// <summary>Returns an error message for each invalid setting.</summary>
    public IReadOnlyList<string> Validate()
    {
        var faults = new List<string>();
        Require(ChunkBytes >= EntryRecord.Overhead, $"ChunkBytes must be at least {EntryRecord.Overhead}");
        Require(CacheBytes >= 0, "CacheBytes must not be negative");
        Require(FreeChunksMax >= 0, "FreeChunksMax must not be negative");
        return faults;

        void Require(bool condition, string fault)
        {
            if (!condition)
            {
                faults.Add(fault);
            }
        }
    }
}
