using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;
using Quorate.Server;

namespace Quorate.Cli.S3;

/// <summary>Reads an object. If the connection breaks or stalls, it resumes the same version of it.</summary>
internal sealed class S3Download(S3Connection s3, S3Url url, CancellationToken cancellationToken)
    : SequentialStream(FileAccess.Read)
{
    private readonly string _action = $"download {url}";
    private readonly byte[] _buffer = new byte[64 << 10];
    private readonly IncrementalHash _digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private ReadOnlyMemory<byte> _unread;
    private GetObjectResponse? _response;
    private string? _etag;

    /// <summary>The size above which the download fails, so that an endless response cannot stall backups.</summary>
    public long BytesMax { get; init; } = long.MaxValue;

    public long ReceivedBytes { get; private set; }

    /// <summary>The size of the object; null before the first read.</summary>
    public long? TotalBytes { get; private set; }

    /// <summary>The SHA-256 of the bytes that were received.</summary>
    public string Digest => Convert.ToHexString(_digest.GetCurrentHash());

    public override int Read(Span<byte> buffer)
    {
        if (_unread.IsEmpty && ReceivedBytes != TotalBytes)
        {
            var received = s3.Call(_action, ReceiveAsync, AwsHttp.RequestTimeout, cancellationToken);
            _unread = _buffer.AsMemory(0, received);
            _digest.AppendData(_unread.Span);
            ReceivedBytes += received;
            if (ReceivedBytes > BytesMax)
            {
                throw new IOException($"cannot {_action}: it is larger than the expected {BytesMax} bytes");
            }
        }

        var count = Math.Min(buffer.Length, _unread.Length);
        _unread.Span[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    protected override void Dispose(bool disposing)
    {
        _response?.Dispose();
        _digest.Dispose();
        base.Dispose(disposing);
    }

    private async Task<int> ReceiveAsync(AmazonS3Client client, CancellationToken token)
    {
        try
        {
            if (_response is null)
            {
                var request = new GetObjectRequest { BucketName = url.Bucket, Key = url.Key };
                if (ReceivedBytes > 0)
                {
                    (request.EtagToMatch, request.ByteRange) = (_etag, new ByteRange($"bytes={ReceivedBytes}-"));
                }

                _response = await client.GetObjectAsync(request, token);
                await SeekAsync(_response, token);
            }

            var received = await _response.ResponseStream.ReadAsync(_buffer, token);
            return received == 0 && ReceivedBytes < TotalBytes ? throw AwsException.Invalid("it ends early") : received;
        }
        catch
        {
            _response?.Dispose();
            _response = null;
            throw;
        }
    }

    // Skips to the first missing byte. A server or proxy may ignore both Range and If-Match.
    private async Task SeekAsync(GetObjectResponse response, CancellationToken token)
    {
        var etag = response.Metadata[AwsResponseFilter.ETagHeader];
        var range = ContentRangeHeaderValue.TryParse(response.ContentRange, out var parsed) ? parsed : null;
        var start = range?.From ?? (response.HttpStatusCode == HttpStatusCode.PartialContent ? ReceivedBytes : 0);
        var total = range?.Length ?? (response.ContentLength > 0 ? start + response.ContentLength : (long?)null);
        if (ReceivedBytes == 0)
        {
            (_etag, TotalBytes) = (etag, total);
        }

        if (start > ReceivedBytes || etag != _etag || total < TotalBytes || total > TotalBytes)
        {
            throw AwsException.Invalid("it holds another range or version of the object");
        }

        for (var skip = ReceivedBytes - start; skip > 0; skip -= _buffer.Length)
        {
            var count = (int)Math.Min(skip, _buffer.Length);
            await response.ResponseStream.ReadExactlyAsync(_buffer.AsMemory(0, count), token);
        }
    }
}
