namespace Quorate.Simulator;

/// <summary>
/// Corrupts disk sectors that were already synced. Recovery would mistake damage at the end of the WAL for an
/// unacknowledged write (docs/format/wal.md, "Undetected damage"), so the WAL file with the newest frame is skipped.
/// While that frame is being written, the previous WAL file is skipped too.
/// </summary>
internal static class SectorRot
{
    private const int SectorBytes = 512;
    private const int PageBytes = 4096;

    /// <summary>Corrupts a sector of the log or of a snapshot. Returns false if none is eligible.</summary>
    public static bool TryStrike(SimDisk disk, FaultKind kind, string[] inUse, SimRandom random)
    {
        var files = new List<SimInode>();
        var log = SimDisk.Parent(inUse[0]);
        Add(files, disk, log, static name => name.EndsWith(".wal", StringComparison.Ordinal), inUse);
        Add(files, disk, log.Replace("/wal", "/snapshots", StringComparison.Ordinal), static _ => true, inUse);
        if (files.Count == 0)
        {
            return false;
        }

        var file = random.Pick(files);
        var sectors = file.Length / SectorBytes;
        var at = random.Below(sectors) * SectorBytes;
        var sector = file.Cached.Slice(at, SectorBytes).ToArray();
        switch (kind)
        {
            case FaultKind.BitFlipped:
                sector[random.Below(SectorBytes)] ^= (byte)(1 << random.Below(8));
                break;
            case FaultKind.SectorZeroed:
                Array.Clear(sector);
                break;
            case FaultKind.WriteLost:
                // The sector holds stale data from another file.
                var older = OtherThan(file, files, random).Cached;
                older.Slice(Math.Min(at, older.Length - SectorBytes), SectorBytes).CopyTo(sector);
                break;
            default:
                // A misdirected write: a sector or page lands at the wrong offset.
                var bytes = file.Length >= PageBytes && random.Chance(0.5) ? PageBytes : SectorBytes;
                at = random.Below(file.Length / bytes) * bytes;
                sector = file.Cached.Slice(random.Below(file.Length / bytes) * bytes, bytes).ToArray();
                break;
        }

        file.Rot(at, sector);
        return true;
    }

    private static void Add(
        List<SimInode> files, SimDisk disk, string folder, Func<string, bool> isWanted, string[] inUse)
    {
        foreach (var name in disk.List(folder).Where(isWanted))
        {
            var path = $"{folder}/{name}";
            if (!inUse.Contains(path) && disk.Find(path) is { Length: >= SectorBytes } file)
            {
                files.Add(file);
            }
        }
    }

    private static SimInode OtherThan(SimInode file, List<SimInode> files, SimRandom random)
    {
        var other = random.Pick(files);
        return other == file ? files[0] : other;
    }
}
