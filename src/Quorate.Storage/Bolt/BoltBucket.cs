namespace Quorate.Storage;

/// <summary>A named, sorted table of a bbolt file.</summary>
/// <param name="Name">Its name, ASCII.</param>
/// <param name="Entries">Its entries by ascending key. Each enumeration gives the same ones.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BoltBucket(string Name, IEnumerable<BoltEntry> Entries);
