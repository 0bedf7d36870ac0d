namespace Quorate.Server.Transport.Http2;

/// <content>
/// Enforces <c>grpc-timeout</c> for fast-path calls, which bypass the gRPC library. The connection has one timer, set
/// for the earliest deadline, so a call that finishes in time costs one comparison.
/// </content>
internal sealed partial class Http2Sender
{
    // Limits how often the timer fires, because it scans all open streams each time.
    private static readonly TimeSpan ScanIntervalMin = TimeSpan.FromMilliseconds(20);

    private Timer? _expiry;
    private DateTime _nextExpiry = DateTime.MaxValue;

    private void ExpireAt(DateTime deadline)
    {
        if (deadline >= _nextExpiry || _isClosed)
        {
            return;
        }

        _nextExpiry = deadline;
        _expiry ??= new Timer(
            static sender => ((Http2Sender)sender!).Expire(), this, Timeout.Infinite, Timeout.Infinite);
        var left = deadline - DateTime.UtcNow;
        _expiry.Change(left > ScanIntervalMin ? left : ScanIntervalMin, Timeout.InfiniteTimeSpan);
    }

    private void Expire()
    {
        lock (_gate)
        {
            var (now, next) = (DateTime.UtcNow, DateTime.MaxValue);
            _nextExpiry = DateTime.MaxValue;
            ForAllOpen(stream =>
            {
                // A stream with a Body is served by the gRPC library, which enforces the deadline itself.
                if (stream.Body is not null)
                {
                    return;
                }

                if (stream.Deadline > now)
                {
                    next = stream.Deadline < next ? stream.Deadline : next;
                }
                else
                {
                    EndExpired(stream);
                }
            });
            ExpireAt(next);
        }
    }

    private void EndExpired(Http2Stream stream)
    {
        // If the response has begun, reset the stream instead of sending a deadline error. Part of a message may have
        // been sent, and a gRPC status cannot follow that.
        if (stream.HasResponded)
        {
            Reset(stream, Http2Error.Cancel);
            return;
        }

        _frames.WriteHeaders(stream.Id, stream.Direct!.ExpiredHeaders, endsStream: true);
        if (stream.IsRequestWhole)
        {
            Abort(stream);
            Flush();
        }
        else
        {
            Reset(stream, Http2Error.None);
        }
    }
}
