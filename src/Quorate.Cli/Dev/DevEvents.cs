using System.Collections.Concurrent;

namespace Quorate.Cli.Dev;

/// <summary>
/// The event queue of <see cref="DevLoop"/>. The nodes' log lines are dropped while the queue is very long.
/// </summary>
internal sealed class DevEvents : IDisposable
{
    private const int WaitingMax = 4096;
    private readonly BlockingCollection<DevEvent> _waiting = [];

    public void Post(DevEvent happened)
    {
        if (happened is not DevEvent.Line || _waiting.Count < WaitingMax)
        {
            _waiting.Add(happened);
        }
    }

    /// <summary>The next event; null on timeout.</summary>
    public DevEvent? Take(TimeSpan limit) => _waiting.TryTake(out var happened, limit) ? happened : null;

    public void Dispose() => _waiting.Dispose();
}
