using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Client.Calls;
using Quorate.Protocol;

namespace Quorate.Client;

/// <summary>Copies a snapshot stream, whose last piece must be the SHA-256 of those before it.</summary>
internal sealed class SnapshotDownload(Stream destination, Action<long, long>? progress, TimeSpan pieceTimeout)
{
    // The file is synced each time this many bytes have been written. A single large fsync at the end would stall other
    // writers on the same disk, such as a member's WAL.
    private const long SyncEveryBytes = 1 << 20;

    /// <exception cref="RpcException">The stream broke, stalled, or did not end with its digest.</exception>
    /// <exception cref="IOException">The destination could not be written or synced.</exception>
    public async Task<SavedSnapshot> RunAsync(Endpoint endpoint, CancellationToken cancellationToken)
    {
        using var call = endpoint.Maintenance.Snapshot(new SnapshotRequest(), cancellationToken: cancellationToken);
        using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var (last, bytes, version) = (ByteString.Empty, 0L, "");
        while (await MoveNextAsync(call.ResponseStream, endpoint, bytes > 0, cancellationToken).ConfigureAwait(false))
        {
            var piece = call.ResponseStream.Current;
            digest.AppendData(last.Span);
            (last, bytes, version) = (piece.Blob, bytes + piece.Blob.Length, piece.Version);
            await destination.WriteAsync(last.Memory, cancellationToken).ConfigureAwait(false);
            if (bytes / SyncEveryBytes != (bytes - last.Length) / SyncEveryBytes)
            {
                SyncIfFile();
            }

            progress?.Invoke(bytes, bytes + (long)piece.RemainingBytes);
        }

        if (!last.Span.SequenceEqual(digest.GetHashAndReset()))
        {
            throw new RpcException(new Status(
                StatusCode.DataLoss,
                $"the snapshot from {endpoint.Name} does not match its SHA-256 checksum; save it again"));
        }

        SyncIfFile();
        return new SavedSnapshot(bytes, version);
    }

    // Sync here instead of leaving it to the caller, because FileStream.Flush(true) ignores a failed fsync.
    private void SyncIfFile()
    {
        try
        {
            if (destination is FileStream { CanSeek: true } file)
            {
                DiskSync.File(file);
            }
        }
        catch (IOException fault) when (DiskSync.IsUnsupported(fault))
        {
            // The destination is a device such as /dev/null, which cannot be synced.
        }
    }

    private async Task<bool> MoveNextAsync(
        IAsyncStreamReader<SnapshotResponse> pieces, Endpoint endpoint, bool hasBegun,
        CancellationToken cancellationToken)
    {
        try
        {
            return await pieces.MoveNext(cancellationToken).WaitAsync(pieceTimeout, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (RpcException cause) when (hasBegun && CallFault.Of(cause) is
        { Reason: QuorateErrorReason.Unauthenticated or QuorateErrorReason.PermissionDenied } fault)
        {
            // Throw a QuorateException, which is not retried. Given the RpcException, the client would log in again and
            // restart the download, appending a second snapshot to the partly written one.
            throw fault.ToException(endpoint);
        }
        catch (TimeoutException)
        {
            throw new RpcException(new Status(StatusCode.DeadlineExceeded, ""));
        }
    }
}
