namespace Quorate.Client.Calls;

/// <summary>
/// Makes a stream count as a call for a <see cref="StallDetector"/>, but only while it expects a response. This class
/// is not thread-safe.
/// </summary>
internal sealed class StallWait(StallDetector? detector) : IDisposable
{
    private bool _isWaiting;

    public void Set(bool isWaiting)
    {
        if (isWaiting == _isWaiting)
        {
            return;
        }

        _isWaiting = isWaiting;
        if (isWaiting)
        {
            detector?.OnCallStarted();
        }
        else
        {
            detector?.OnCallEnded();
        }
    }

    public void Dispose() => Set(isWaiting: false);
}
