namespace Quorate.Storage;

/// <summary>A damaged place in a data directory.</summary>
/// <param name="Path">The file.</param>
/// <param name="Offset">Where in the file.</param>
/// <param name="What">What is wrong there.</param>
internal sealed record DamageFinding(string Path, long Offset, string What)
{
    /// <summary>The key whose value is damaged; null for any other damage.</summary>
    public byte[]? Key { get; init; }

    /// <summary>The revision of the damaged value; null for any other damage.</summary>
    public long? Revision { get; init; }

    /// <summary>Whether <see cref="What"/> is a complete message, which names the path.</summary>
    internal bool IsMessage { get; init; }

    public static DamageFinding Of(StorageException fault) => fault is DamageException damage
        ? new(damage.Path, damage.Offset, damage.What)
        : new(fault.Path, 0, fault.Message) { IsMessage = true };

    /// <summary>A damaged copy of a WAL frame whose other copy is intact.</summary>
    public static DamageFinding OfCopy(string path, long offset, ulong batch) =>
        new(path, offset, $"one of the two copies of batch {batch} is damaged");
}
