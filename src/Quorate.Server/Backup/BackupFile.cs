using System.Security.Cryptography;
using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>
/// A snapshot file of etcd or of Quorate. All methods and properties throw <see cref="InvalidDataException"/> for a
/// damaged file, with a clause that says what is wrong.
/// </summary>
public sealed class BackupFile
{
    private const int SectorBytes = 512;
    private const int StepBytes = 1 << 20;

    private readonly IFile _file;
    private readonly BoltReader _bolt;

    /// <summary>Opens a snapshot. The file must stay open while this object is used.</summary>
    public BackupFile(IFile file)
        : this(file, CancellationToken.None)
    {
    }

    internal BackupFile(IFile file, CancellationToken cancellationToken)
    {
        _file = file;
        _bolt = new BoltReader(file, cancellationToken);
        if (_bolt.Buckets.All(static bucket => bucket.Name != BackupSchema.Keys))
        {
            throw new InvalidDataException(IncrementFile.IsIncrement(_bolt.Buckets)
                ? "it is an increment, which only `quorate snapshot merge` reads"
                : "it is a bbolt file, but not an etcd or Quorate snapshot");
        }

        Hash = _bolt.ComputeChecksum();
        State = new BackupState(_bolt.Buckets, Hash);
    }

    /// <summary>The checksum of the backup's content, which <c>etcdctl snapshot status</c> prints too.</summary>
    public uint Hash { get; }

    /// <summary>The store's revision.</summary>
    public Revision Revision => State.Revision;

    /// <summary>The oldest revision that can be read.</summary>
    public Revision CompactRevision => State.CompactRevision;

    /// <summary>The size of the bbolt database in the file.</summary>
    public long Bytes => _bolt.Bytes;

    /// <summary>The storage version recorded in the file; empty for Quorate, and for etcd before 3.6.</summary>
    public string StorageVersion => State.StorageVersion;

    /// <summary>Whether the backed-up cluster had authentication enabled.</summary>
    public bool HadAuthentication => State.HadAuthentication;

    /// <summary>Whether the file ends with a SHA-256. A file copied from etcd's data directory does not.</summary>
    public bool HasDigest => _file.Length % SectorBytes == SHA256.HashSizeInBytes;

    internal BackupState State { get; }

    /// <summary>Throws unless the file ends with the SHA-256 of its contents.</summary>
    /// <param name="progress">Receives the number of bytes read so far.</param>
    public void VerifyDigest(Action<long>? progress = null) => VerifyDigest(_file, progress);

    /// <summary>Counts the keys that exist at the backup's revision.</summary>
    public int CountKeys() => SortedHistory.Of(State.Versions, static version => version.IsDelete)
        .Count(static version => version is { IsLatest: true, Fact: false });

    /// <summary>Returns the backup's history, leases, users, roles and policies. The keys are read lazily.</summary>
    public StateImport ToState() => State.ToState();

    /// <summary>Returns the SHA-256 that a backup or an increment ends with, after checking it.</summary>
    internal static byte[] VerifyDigest(IFile file, Action<long>? progress)
    {
        using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[Math.Min(StepBytes, file.Length)];
        var end = Math.Max(0, file.Length - SHA256.HashSizeInBytes);
        for (var at = 0L; at < end; at += StepBytes)
        {
            progress?.Invoke(at);
            digest.AppendData(buffer, 0, file.Read(at, buffer.AsSpan(0, (int)Math.Min(StepBytes, end - at))));
        }

        var computed = digest.GetHashAndReset();
        return buffer.AsSpan(0, file.Read(end, buffer)).SequenceEqual(computed)
            ? computed
            : throw new InvalidDataException("its SHA-256 checksum does not match its contents");
    }
}
