namespace Quorate.Server.Transport.Http2;

/// <content>Withholds the server preface, and all that follows it; see <see cref="Availability"/>.</content>
internal sealed partial class Http2Sender
{
    private volatile bool _isWithheld;

    /// <summary>Whether nothing is written until <see cref="SendPreface"/> is called.</summary>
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

    /// <summary>Closes the connection without writing anything, unless the preface has been sent.</summary>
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
