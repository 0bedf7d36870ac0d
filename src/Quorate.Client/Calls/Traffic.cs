using System.Collections.Concurrent;

namespace Quorate.Client.Calls;

/// <summary>The open connections to one endpoint, and a counter that shows whether data arrives on them.</summary>
internal sealed class Traffic
{
    private readonly ConcurrentDictionary<Stream, bool> _open = new();
    private long _reads;

    /// <summary>A counter that changes whenever data arrives on any of the connections.</summary>
    public long Reads => Volatile.Read(ref _reads);

    public void OnRead() => Interlocked.Increment(ref _reads);

    public Stream Add(Stream connection)
    {
        _open[connection] = true;
        return connection;
    }

    public void Remove(Stream connection) => _open.TryRemove(connection, out _);

    /// <summary>Closes all connections, which fails their calls and streams as a connection reset would.</summary>
    public void Abort()
    {
        foreach (var connection in _open.Keys)
        {
            connection.Dispose();
        }
    }
}
