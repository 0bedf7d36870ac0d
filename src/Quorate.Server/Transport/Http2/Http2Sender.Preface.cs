namespace Quorate.Server.Transport.Http2;

/// <content>
/// Delays the HTTP/2 server preface and all later output. A gRPC load balancer sends no calls to an endpoint until it
/// has received the preface; see <see cref="Availability"/>.
/// </content>
internal sealed partial class Http2Sender
{
    private volatile bool _isWithheld;

    /// <summary>Whether all output is held back until <see cref="SendPreface"/> is called.</summary>
    public bool IsWithheld
    {
        get => _isWithheld;
        init => _isWithheld = value;
    }

    /// <summary>Sends the server preface and the output queued after it, if they were withheld.</summary>
    public void SendPreface()
    {
        lock (_gate)
        {
            if (_isWithheld && !_isClosed)
            {
                _isWithheld = false;
                Flush();
            }
        }
    }

    /// <summary>
    /// Closes the connection without writing anything. If the server preface has already been sent, leaves the
    /// connection open and returns false.
    /// </summary>
    public bool TryCloseSilently()
    {
        lock (_gate)
        {
            if (_isWithheld)
            {
                Close(Http2Error.None, "");
            }

            return _isWithheld;
        }
    }
}
