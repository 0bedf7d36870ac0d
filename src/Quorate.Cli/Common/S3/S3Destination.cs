using Amazon.S3.Model;
using Quorate.Server;

namespace Quorate.Cli.Common.S3;

/// <summary>Backups directly under a prefix in an S3 bucket. It connects on first use.</summary>
internal sealed class S3Destination(S3Url folder, Func<string, string?> environment) : IBackupDestination
{
    private readonly S3Connection _s3 = new(environment);
    private readonly string _prefix = folder.Child("").Key;

    public bool IsShared => true;

    public string PathOf(string name) => folder.Child(name).ToString();

    public IReadOnlyList<StoredFile> List(CancellationToken cancellationToken)
    {
        var request = new ListObjectsV2Request { BucketName = folder.Bucket, Prefix = _prefix, Delimiter = "/" };
        var files = new List<StoredFile>();
        do
        {
            var page = _s3.Call(
                $"list {folder}", (client, token) => client.ListObjectsV2Async(request, token),
                S3Connection.RequestTimeout, cancellationToken);
            files.AddRange(
                from item in page.S3Objects ?? []
                select new StoredFile(NameOf(item.Key), item.Size ?? 0, item.LastModified ?? DateTime.UnixEpoch));
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        }
        while (!string.IsNullOrEmpty(request.ContinuationToken));
        return files;
    }

    public long Save(string name, Action<Stream> write, CancellationToken cancellationToken)
    {
        using var upload = new S3Upload(_s3, folder.Child(name), cancellationToken);
        write(upload);
        var bytes = upload.Complete();
        try
        {
            using var stored = Open(name, cancellationToken);
            BackupContent.Verify(name, stored, cancellationToken);
            return bytes;
        }
        catch (InvalidDataException)
        {
            Delete(name, cancellationToken);
            throw;
        }
        catch (IOException fault)
        {
            throw new IOException($"the upload finished but could not be verified: {fault.Message}", fault);
        }
    }

    public S3Download Open(string name, CancellationToken cancellationToken) =>
        new(_s3, folder.Child(name), cancellationToken);

    public void Delete(string name, CancellationToken cancellationToken) => _s3.Call(
        $"delete {PathOf(name)}", (client, token) => client.DeleteObjectAsync(folder.Bucket, _prefix + name, token),
        S3Connection.RequestTimeout, cancellationToken);

    public void DeleteUnfinished(Func<string, bool> isAbandoned, CancellationToken cancellationToken)
    {
        var request = new ListMultipartUploadsRequest { BucketName = folder.Bucket, Prefix = _prefix };
        while (true)
        {
            var page = _s3.Call(
                $"list the uploads in {folder}", (client, token) => client.ListMultipartUploadsAsync(request, token),
                S3Connection.RequestTimeout, cancellationToken);
            foreach (var upload in (page.MultipartUploads ?? []).Where(upload => isAbandoned(NameOf(upload.Key))))
            {
                S3Upload.Abort(_s3, folder with { Key = upload.Key }, upload.UploadId, cancellationToken);
            }

            var next = (page.NextKeyMarker, page.NextUploadIdMarker);
            if (page.IsTruncated != true || next == (request.KeyMarker, request.UploadIdMarker))
            {
                return;
            }

            (request.KeyMarker, request.UploadIdMarker) = next;
        }
    }

    public void Dispose() => _s3.Dispose();

    private string NameOf(string key) => key.StartsWith(_prefix, StringComparison.Ordinal) ? key[_prefix.Length..] : "";
}
