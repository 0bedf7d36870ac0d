using System.Security.Cryptography;
using Amazon.S3.Model;
using Quorate.Server;

namespace Quorate.Cli.Common.S3;

/// <summary>A multipart upload that holds one part in memory. Disposing it aborts it, unless it is complete.</summary>
internal sealed class S3Upload(S3Connection s3, S3Url url, CancellationToken cancellationToken)
    : SequentialStream(FileAccess.Write)
{
    // Parts start at this size and grow, so that S3's maximum of 10,000 parts holds 484 GiB.
    private const int FirstPartBytes = 8 << 20;
    private const int PartsPerDoubling = 2000;

    private static readonly TimeSpan AbortTimeout = TimeSpan.FromSeconds(3);

    private readonly List<PartETag> _parts = [];
    private byte[] _part = GC.AllocateUninitializedArray<byte>(FirstPartBytes);
    private int _filled;
    private long _bytes;
    private string? _id;

    public static void Abort(S3Connection s3, S3Url url, string id, CancellationToken cancellationToken) => s3.Call(
        $"abort the upload of {url}",
        (client, token) => client.AbortMultipartUploadAsync(url.Bucket, url.Key, id, token),
        S3Connection.RequestTimeout, cancellationToken);

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            if (_filled == _part.Length)
            {
                SendPart();
            }

            var count = Math.Min(buffer.Length, _part.Length - _filled);
            buffer[..count].CopyTo(_part.AsSpan(_filled));
            _filled += count;
            buffer = buffer[count..];
        }
    }

    /// <summary>Makes the object visible, and returns its size.</summary>
    public long Complete()
    {
        SendPart();
        s3.Call(
            $"upload {url}",
            (client, token) => client.CompleteMultipartUploadAsync(
                new() { BucketName = url.Bucket, Key = url.Key, UploadId = _id, PartETags = _parts }, token),
            S3Connection.TransferTimeout, cancellationToken);
        _id = null;
        return _bytes;
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        if (Interlocked.Exchange(ref _id, null) is not { } id)
        {
            return;
        }

        try
        {
            using var limit = new CancellationTokenSource(AbortTimeout);
            Abort(s3, url, id, limit.Token);
        }
        catch (Exception fault) when (fault is IOException or OperationCanceledException)
        {
            // Ignore a failed abort, so that the upload's own error is reported. A later backup deletes the parts.
        }
    }

    private void SendPart()
    {
        _id ??= s3.Call(
            $"upload {url}", (client, token) => client.InitiateMultipartUploadAsync(url.Bucket, url.Key, token),
            S3Connection.RequestTimeout, cancellationToken).UploadId;
        var number = _parts.Count + 1;
        var sent = s3.Call(
            $"upload {url}", (client, token) => client.UploadPartAsync(PartRequest(number), token),
            S3Connection.TransferTimeout, cancellationToken);
        _parts.Add(new PartETag(number, sent.ETag));
        (_bytes, _filled) = (_bytes + _filled, 0);
        _part = number % PartsPerDoubling == 0 ? new byte[2 * _part.Length] : _part;
    }

    private UploadPartRequest PartRequest(int number) => new()
    {
        BucketName = url.Bucket,
        Key = url.Key,
        UploadId = _id,
        PartNumber = number,
        PartSize = _filled,
        InputStream = new MemoryStream(_part, 0, _filled, writable: false),
        MD5Digest = Convert.ToBase64String(MD5.HashData(_part.AsSpan(0, _filled))),

        // Disable S3's signed chunk encoding, which some servers lack.
        UseChunkEncoding = false,
    };
}
