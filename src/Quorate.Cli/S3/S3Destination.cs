using Amazon.S3.Model;
using Quorate.Server;
using ListedObject = (string Name, long Bytes, System.DateTimeOffset ModifiedAt);

namespace Quorate.Cli.S3;

/// <summary>Backups directly under a prefix in an S3 bucket. It connects on first use.</summary>
/// <param name="folder">The prefix.</param>
/// <param name="settings">How to reach the bucket.</param>
/// <param name="shared">For a changes folder, the connection of the destination that it is in.</param>
internal sealed class S3Destination(S3Url folder, S3Settings settings, S3Connection? shared = null) : IBackupDestination
{
    private const int PagesMax = 2000;

    private readonly S3Connection _s3 = shared ?? new(settings);
    private readonly string _prefix = folder.Child("").Key;

    /// <summary>Verifies the backups.</summary>
    public BackupContent Content { get; init; } = BackupContent.Unencrypted;

    public bool IsShared => true;

    public string PathOf(string name) => folder.Child(name).ToString();

    public IBackupDestination ChangesOf(string backup) => Child(ChangesName.FolderOf(backup));

    public S3Destination Child(string name) => new(folder.Child(name), settings, _s3) { Content = Content };

    IReadOnlyList<StoredFile> IBackupDestination.List(CancellationToken cancellationToken) =>
        [.. List(cancellationToken).Select(static file => new StoredFile(file.Name, file.Bytes, file.ModifiedAt))];

    public List<ListedObject> List(CancellationToken cancellationToken) =>
    [
        .. (from page in ListPages(cancellationToken)
            from item in page.S3Objects ?? []
            where NameOf(item?.Key).Length > 0
            let modifiedAt = item.LastModified?.ToUniversalTime() ?? DateTime.UnixEpoch
            select (Name: NameOf(item.Key), Math.Max(0, item.Size ?? 0), new DateTimeOffset(modifiedAt)))
        .DistinctBy(static file => file.Name),
    ];

    public IReadOnlyList<string> ListFolders(CancellationToken cancellationToken) =>
    [
        .. ListPages(cancellationToken).SelectMany(static page => page.CommonPrefixes ?? [])
            .Select(prefix => NameOf(prefix).TrimEnd('/')),
    ];

    public void RemoveLeftovers(CancellationToken cancellationToken) =>
        DeleteUnfinished(static name => ChangesName.Parse(name) is not null, cancellationToken);

    public long Save(string name, Action<Stream> write, Func<long> expectedBytes, CancellationToken cancellationToken)
    {
        using var upload = new S3Upload(
            _s3, folder.Child(name), settings.KmsKeyId, expectedBytes, isOftenSmall: shared is not null,
            cancellationToken);
        write(upload);
        var unconfirmed = upload.Complete();
        try
        {
            return ReadBack(name, upload.SentBytes, cancellationToken) == upload.Digest
                ? upload.SentBytes
                : throw new IOException($"{PathOf(name)} holds a different backup");
        }
        catch (InvalidDataException damage) when (unconfirmed is null)
        {
            DeleteDamaged(name, damage, cancellationToken);
            throw;
        }
        catch (Exception fault) when (fault is IOException or InvalidDataException)
        {
            throw unconfirmed ?? new IOException($"the upload finished but could not be verified: {fault.Message}");
        }
    }

    public void Verify(string name, long bytes, CancellationToken cancellationToken) =>
        ReadBack(name, bytes, cancellationToken);

    public S3Download Open(string name, CancellationToken cancellationToken) =>
        new(_s3, folder.Child(name), cancellationToken);

    public void Delete(string name, CancellationToken cancellationToken) => _s3.Delete(
        $"delete {PathOf(name)}", (client, token) => client.DeleteObjectAsync(folder.Bucket, _prefix + name, token),
        cancellationToken);

    public void DeleteUnfinished(Func<string, bool> isAbandoned, CancellationToken cancellationToken)
    {
        var request = new ListMultipartUploadsRequest { BucketName = folder.Bucket, Prefix = _prefix };
        var (action, markers) = ($"list the uploads in {folder}", new HashSet<string>());
        while (true)
        {
            var page = _s3.Call(
                action, (client, token) => client.ListMultipartUploadsAsync(request, token), AwsHttp.RequestTimeout,
                cancellationToken);
            foreach (var upload in page.MultipartUploads ?? [])
            {
                // Without an upload id, the request would delete the object itself.
                if (!string.IsNullOrWhiteSpace(upload?.UploadId) && isAbandoned(NameOf(upload.Key)))
                {
                    S3Upload.Abort(_s3, folder with { Key = upload.Key }, upload.UploadId, cancellationToken);
                }
            }

            (request.KeyMarker, request.UploadIdMarker) = (page.NextKeyMarker, page.NextUploadIdMarker);
            if (!HasNextPage(action, page.IsTruncated ?? false, page.NextKeyMarker + page.NextUploadIdMarker, markers))
            {
                return;
            }
        }
    }

    public void Dispose() => _s3.Dispose();

    // An incomplete listing is an error, because it could hide the newest backup or the evidence of a rollback.
    private static bool HasNextPage(string action, bool? isTruncated, string? marker, HashSet<string> markers)
    {
        var hasNext = isTruncated ?? !string.IsNullOrEmpty(marker);
        if (hasNext && (string.IsNullOrEmpty(marker) || !markers.Add(marker)))
        {
            throw new IOException($"cannot {action}: the response is truncated, and does not name a new page");
        }

        return markers.Count < PagesMax ? hasNext : throw new IOException($"cannot {action}: it has too many pages");
    }

    private IEnumerable<ListObjectsV2Response> ListPages(CancellationToken cancellationToken)
    {
        var request = new ListObjectsV2Request { BucketName = folder.Bucket, Prefix = _prefix, Delimiter = "/" };
        var (action, markers) = ($"list {folder}", new HashSet<string>());
        ListObjectsV2Response page;
        do
        {
            page = _s3.Call(
                action, (client, token) => client.ListObjectsV2Async(request, token), AwsHttp.RequestTimeout,
                cancellationToken);
            request.ContinuationToken = page.NextContinuationToken;
            yield return page;
        }
        while (HasNextPage(action, page.IsTruncated, page.NextContinuationToken, markers));
    }

    // Verifies an object and returns its SHA-256. A bad response is not proof of a bad object, so it counts as damaged
    // only if two downloads have the same invalid content, and the size that was uploaded or is listed.
    private string ReadBack(string name, long bytes, CancellationToken cancellationToken)
    {
        for (string? earlier = null; ;)
        {
            using var stored = new S3Download(_s3, folder.Child(name), cancellationToken) { BytesMax = bytes };
            try
            {
                Content.Verify(name, stored, cancellationToken);
                stored.CopyTo(Stream.Null);
                return stored.Digest;
            }
            catch (InvalidDataException)
            {
                stored.CopyTo(Stream.Null);
                if (stored.Digest == earlier && (stored.ReceivedBytes == bytes || IsListedWith(stored.ReceivedBytes)))
                {
                    throw;
                }

                earlier = earlier is null ? stored.Digest : throw new IOException(
                    $"two downloads of {PathOf(name)} were invalid ({stored.ReceivedBytes} of {bytes} bytes)");
            }
        }

        bool IsListedWith(long size) =>
            size > 0 && List(cancellationToken).Exists(file => file.Name == name && file.Bytes == size);
    }

    private void DeleteDamaged(string name, InvalidDataException damage, CancellationToken cancellationToken)
    {
        try
        {
            Delete(name, cancellationToken);
        }
        catch (IOException fault)
        {
            throw new InvalidDataException($"{damage.Message}; {fault.Message}", damage);
        }
    }

    private string NameOf(string? key) =>
        key is not null && key.StartsWith(_prefix, StringComparison.Ordinal) ? key[_prefix.Length..] : "";
}
