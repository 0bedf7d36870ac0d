using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;

namespace Quorate.TestKit;

/// <summary>Files that an earlier release wrote, and what they must contain; see tests/fixtures/README.md.</summary>
/// <param name="Directories">What each node reported before it was killed, by the name of its directory.</param>
/// <param name="Leases">The leases that were granted and not revoked.</param>
/// <param name="History">Every put and delete, oldest first.</param>
/// <param name="Auth">The users and roles if authentication is enabled, otherwise null.</param>
public sealed record StoredFixture(
    Dictionary<string, StoredNode> Directories, StoredLease[] Leases, StoredVersion[] History, StoredAuth? Auth)
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "stored");

    public static IEnumerable<string> Names =>
        Directory.EnumerateFiles(Folder, "*.json").Select(path => Path.GetFileNameWithoutExtension(path)).Order();

    public static StoredFixture Read(string name) => JsonSerializer.Deserialize<StoredFixture>(
        File.ReadAllBytes(Path.Combine(Folder, $"{name}.json")), JsonSerializerOptions.Web)!;

    /// <summary>
    /// Enumerates a fixture's files with their relative paths. Each file's bytes are valid only until the next file is
    /// read.
    /// </summary>
    public static IEnumerable<(string Path, ReadOnlyMemory<byte> Bytes)> Files(string name)
    {
        using var unzipped = new GZipStream(
            File.OpenRead(Path.Combine(Folder, $"{name}.tar.gz")), CompressionMode.Decompress);
        using var archive = new TarReader(unzipped);
        byte[] buffer = [];
        while (archive.GetNextEntry() is { } entry)
        {
            buffer = buffer.Length < entry.Length ? new byte[entry.Length] : buffer;
            entry.DataStream?.ReadExactly(buffer, 0, (int)entry.Length);
            yield return (entry.Name, buffer.AsMemory(0, (int)entry.Length));
        }
    }

    /// <summary>
    /// Unpacks a fixture into a directory. Trailing zeros are not written, so the files can be sparse.
    /// </summary>
    public static void Extract(string name, string directory)
    {
        foreach (var (path, bytes) in Files(name))
        {
            var target = Path.Combine(directory, path);
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            using var file = File.Create(target);
            file.Write(bytes.Span.TrimEnd((byte)0));
            file.SetLength(bytes.Length);
        }
    }

    /// <summary>The keys that exist at a revision, in key order.</summary>
    public IEnumerable<StoredVersion> KeysAt(long revision) => History
        .Where(change => change.Mod <= revision)
        .GroupBy(change => Convert.ToHexString(change.Key))
        .OrderBy(versions => versions.Key, StringComparer.Ordinal)
        .Select(versions => versions.Last())
        .Where(change => change.Value is not null);
}

public sealed record StoredNode(
    string Name, string ClusterId, string MemberId, string DirectoryId, ulong Term, string? VotedFor, ulong Last,
    string Hash, ulong HashIndex, long Revision, long CompactRevision, StoredMember[] Members);

public sealed record StoredMember(string Name, string Id, string[] PeerUrls, string[] ClientUrls, string State)
{
    public override string ToString() =>
        $"{Name} {Id} {State} {string.Join(',', PeerUrls)} {string.Join(',', ClientUrls)}";
}

public sealed record StoredLease(long Id, long Ttl);

/// <summary>
/// The auth state that a fixture must contain: its revision, one line of text for each user and role, and the user of
/// each simple (non-JWT) token.
/// </summary>
public sealed record StoredAuth(ulong Revision, string[] Users, string[] Roles, string[] Tokens);

/// <summary>One version of a key; a delete has no value.</summary>
public sealed record StoredVersion(long Mod, byte[] Key, byte[]? Value, long Create, long Version, long Lease)
{
    public override string ToString() =>
        $"{Convert.ToHexString(Key)}={Convert.ToHexString(Value ?? [])} mod={Mod} create={Create} version={Version} "
        + $"lease={Lease}";
}
