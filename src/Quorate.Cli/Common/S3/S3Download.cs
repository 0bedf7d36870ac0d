using Amazon.S3;
using Amazon.S3.Model;
using Quorate.Server;

namespace Quorate.Cli.Common.S3;

/// <summary>Reads an object. If the connection breaks or stalls, it resumes the same version of it.</summary>
internal sealed class S3Download(S3Connection s3, S3Url url, CancellationToken cancellationToken)
    : SequentialStream(FileAccess.Read)
{
    private readonly string _action = $"download {url}";
    private readonly byte[] _buffer = new byte[64 << 10];
    private ReadOnlyMemory<byte> _unread;
    private GetObjectResponse? _response;
    private string? _etag;

    public long ReceivedBytes { get; private set; }

    /// <summary>The size of the object; null before the first read.</summary>
    public long? TotalBytes { get; private set; }

    public override int Read(Span<byte> buffer)
    {
        if (_unread.IsEmpty && ReceivedBytes != TotalBytes)
        {
            var received = s3.Call(_action, ReceiveAsync, S3Connection.RequestTimeout, cancellationToken);
            _unread = _buffer.AsMemory(0, received);
            ReceivedBytes += received;
        }

        var count = Math.Min(buffer.Length, _unread.Length);
        _unread.Span[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    protected override void Dispose(bool disposing)
    {
        _response?.Dispose();
        base.Dispose(disposing);
    }

    private async Task<int> ReceiveAsync(AmazonS3Client client, CancellationToken token)
    {
        try
        {
            _response ??= await client.GetObjectAsync(
                new GetObjectRequest
                {
                    BucketName = url.Bucket,
                    Key = url.Key,
                    EtagToMatch = _etag,
                    ByteRange = ReceivedBytes > 0 ? new ByteRange($"bytes={ReceivedBytes}-") : null,
                },
                token);
            _etag ??= _response.ETag;
            TotalBytes ??= _response.ContentLength > 0 ? _response.ContentLength : null;
            return await _response.ResponseStream.ReadAsync(_buffer, token);
        }
        catch
        {
            _response?.Dispose();
            _response = null;
            throw;
        }
    }
}
