using System.Security.Cryptography;
using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>The work that is done while a backup is opened, because the caller will need its result.</summary>
[Flags]
internal enum BackupChecks
{
    None = 0,

    /// <summary>The SHA-256 is computed on another thread.</summary>
    Digest = 1,
    KeyCount = 2,
}

/// <summary>
/// A snapshot file of etcd or of Quorate. All methods and properties throw <see cref="InvalidDataException"/> for a
/// damaged file, with a clause that says what is wrong.
/// </summary>
public sealed class BackupFile
{
    private const int SectorBytes = 512;
    private const int StepBytes = 256 << 10;

    private readonly IFile _file;
    private readonly BoltReader _bolt;
    private readonly LiveKeys? _liveKeys;
    private readonly Task<byte[]>? _digest;

    /// <summary>Opens a snapshot. The file must stay open while this object is used.</summary>
    public BackupFile(IFile file)
        : this(file, BackupChecks.None, CancellationToken.None)
    {
    }

    /// <summary>Opens a snapshot, which reads every page once, and prepares the results of later calls.</summary>
    internal BackupFile(IFile file, BackupChecks checks, CancellationToken cancellationToken)
    {
        _file = file;
        _bolt = new BoltReader(file, BackupSchema.Keys, cancellationToken);
        if (_bolt.Buckets.All(static bucket => bucket.Name != BackupSchema.Keys))
        {
            throw new InvalidDataException(IncrementFile.IsIncrement(_bolt.Buckets)
                ? "it is an increment, which only `quorate snapshot merge` reads"
                : "it is a bbolt file, but not an etcd or Quorate snapshot");
        }

        _liveKeys = checks.HasFlag(BackupChecks.KeyCount) ? new LiveKeys() : null;
        _digest = checks.HasFlag(BackupChecks.Digest) && HasDigest
            ? Task.Run(() => VerifyDigest(file, progress: null), CancellationToken.None)
            : null;
        var keys = new KeyBucketSummary();
        try
        {
            Hash = _bolt.ComputeChecksum(entry =>
            {
                keys.Add(entry);
                _liveKeys?.Add(BackupSchema.DecodeVersion(entry));
            });
        }
        finally
        {
            // The caller may close the file after this.
            (_digest ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing)
                .GetAwaiter().GetResult();
        }

        State = new BackupState(_bolt.Buckets, Hash, keys);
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
    public void VerifyDigest(Action<long>? progress = null) => ReadDigest(progress);

    /// <summary>Counts the keys that exist at the backup's revision.</summary>
    public int CountKeys() => (_liveKeys ?? LiveKeys.Of(State.Versions)).Count;

    /// <summary>Returns the backup's history, leases, users, roles and policies. The keys are read lazily.</summary>
    public StateImport ToState() => State.ToState() with
    {
        Versions = State.Versions.Select(static one => one with { Kv = StoredKeyValue.Of(one.Kv).ToKeyValue() }),
    };

    /// <summary>Verifies a backup or an increment, and returns the state that this file alone holds.</summary>
    internal static BackupState ReadAlone(IFile file)
    {
        VerifyDigest(file, progress: null);
        var buckets = new BoltReader(file, BackupSchema.Keys, CancellationToken.None).Buckets;
        return IncrementFile.IsIncrement(buckets) ? new IncrementFile(file).ReadOwnState() : new(buckets, hash: 0);
    }

    /// <summary>Returns the SHA-256 that the file ends with, after checking it.</summary>
    internal byte[] ReadDigest(Action<long>? progress = null) =>
        _digest?.GetAwaiter().GetResult() ?? VerifyDigest(_file, progress);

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
