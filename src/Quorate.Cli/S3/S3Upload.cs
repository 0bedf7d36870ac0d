using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;
using Quorate.Server;

namespace Quorate.Cli.S3;

/// <summary>
/// A multipart upload that holds one part in memory. Disposing it aborts it, unless it is complete. With
/// <c>isOftenSmall</c>, the buffer starts small, and a file that fits in one part is sent in a single request.
/// </summary>
internal sealed class S3Upload(
    S3Connection s3, S3Url url, string? kmsKeyId, Func<long> expectedBytes, bool isOftenSmall,
    CancellationToken cancellationToken)
    : SequentialStream(FileAccess.Write)
{
    private const int PartsMax = 10_000;
    private const int SmallBytes = 64 << 10;
    private const int PartBytesMin = 8 << 20;
    private const int PartBytesMax = 1 << 30;

    private static readonly TimeSpan AbortTimeout = TimeSpan.FromSeconds(3);

    private readonly List<PartETag> _parts = [];
    private readonly IncrementalHash _digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private byte[] _part = GC.AllocateUninitializedArray<byte>(isOftenSmall ? SmallBytes : PartBytesMin);
    private int _filled;
    private string? _id;

    public long SentBytes { get; private set; }

    /// <summary>The SHA-256 of the parts that were sent.</summary>
    public string Digest => Convert.ToHexString(_digest.GetCurrentHash());

    public static void Abort(S3Connection s3, S3Url url, string id, CancellationToken cancellationToken) => s3.Delete(
        $"abort the upload of {url}",
        (client, token) => client.AbortMultipartUploadAsync(url.Bucket, url.Key, id, token), cancellationToken);

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            if (_filled == _part.Length && _filled < PartBytesMin)
            {
                Array.Resize(ref _part, 2 * _filled);
            }

            if (_filled == PartBytesMin && _parts.Count == 0)
            {
                // R2 requires parts of equal size, so choose it once. A tenth of the parts are spare, because gzip
                // can enlarge data.
                Array.Resize(ref _part, (int)Math.Clamp(expectedBytes() / (PartsMax * 0.9), _filled, PartBytesMax));
            }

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

    /// <summary>
    /// Makes the object visible. Returns the server's error if the outcome is unknown: the upload no longer exists,
    /// perhaps because an attempt whose response was lost has completed it.
    /// </summary>
    public AwsException? Complete()
    {
        if (isOftenSmall && _parts.Count == 0)
        {
            s3.Call(
                $"upload {url}", (client, token) => client.PutObjectAsync(ObjectRequest(), token),
                AwsHttp.UploadTimeout(_filled), cancellationToken);
            OnSent();
            return null;
        }

        SendPart();
        try
        {
            s3.Call(
                $"upload {url}",
                (client, token) => client.CompleteMultipartUploadAsync(
                    new() { BucketName = url.Bucket, Key = url.Key, UploadId = _id, PartETags = _parts }, token),
                AwsHttp.UploadTimeout(SentBytes), cancellationToken);
            _id = null;
            return null;
        }
        catch (AwsException fault) when (fault.Code == "NoSuchUpload")
        {
            _id = null;
            return fault;
        }
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        _digest.Dispose();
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
        var number = _parts.Count + 1;
        if (number > PartsMax)
        {
            throw new IOException($"cannot upload {url}: it exceeds {PartsMax} parts of {_part.Length >> 20} MiB");
        }

        // Without an upload id, sending a part would overwrite the object, and aborting would delete it.
        _id ??= s3.Call(
            $"upload {url}",
            async (client, token) => AwsException.Require(
                (await client.InitiateMultipartUploadAsync(StartRequest(), token)).UploadId, "UploadId"),
            AwsHttp.RequestTimeout, cancellationToken);
        var etag = s3.Call(
            $"upload {url}",
            async (client, token) =>
                AwsException.Require((await client.UploadPartAsync(PartRequest(number), token)).ETag, "ETag"),
            AwsHttp.UploadTimeout(_filled), cancellationToken);
        _parts.Add(new PartETag(number, etag));
        OnSent();
    }

    private void OnSent()
    {
        _digest.AppendData(_part, 0, _filled);
        (SentBytes, _filled) = (SentBytes + _filled, 0);
    }

    private string ComputeMd5() => Convert.ToBase64String(MD5.HashData(_part.AsSpan(0, _filled)));

    // The last two settings are explained in PartRequest.
    private PutObjectRequest ObjectRequest() => new()
    {
        BucketName = url.Bucket,
        Key = url.Key,
        ServerSideEncryptionMethod = kmsKeyId is null ? null : ServerSideEncryptionMethod.AWSKMS,
        ServerSideEncryptionKeyManagementServiceKeyId = kmsKeyId,
        InputStream = new MemoryStream(_part, 0, _filled, writable: false),
        MD5Digest = ComputeMd5(),
        UseChunkEncoding = false,
        DisableDefaultChecksumValidation = true,
    };

    private InitiateMultipartUploadRequest StartRequest() => new()
    {
        BucketName = url.Bucket,
        Key = url.Key,
        ServerSideEncryptionMethod = kmsKeyId is null ? null : ServerSideEncryptionMethod.AWSKMS,
        ServerSideEncryptionKeyManagementServiceKeyId = kmsKeyId,
    };

    private UploadPartRequest PartRequest(int number) => new()
    {
        BucketName = url.Bucket,
        Key = url.Key,
        UploadId = _id,
        PartNumber = number,
        PartSize = _filled,
        InputStream = new MemoryStream(_part, 0, _filled, writable: false),
        MD5Digest = ComputeMd5(),

        // Disable S3's signed chunk encoding, which R2 lacks.
        UseChunkEncoding = false,

        // A part's ETag is not always its MD5, so the SDK must not compare them. The server checks Content-MD5.
        DisableDefaultChecksumValidation = true,
    };
}
