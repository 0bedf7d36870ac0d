using System.Collections.Concurrent;
using System.Diagnostics;

namespace Quorate.Client.Calls;

/// <summary>The established connections of one HTTP handler, and when data last arrived on them.</summary>
internal sealed class OpenSockets
{
    private readonly ConcurrentDictionary<Stream, bool> _open = new();
    private long _readAt;

    public bool IsEmpty => _open.IsEmpty;

    /// <summary>The <see cref="Stopwatch"/> timestamp of the last read; zero if no data has ever arrived.</summary>
    public long ReadAt => Volatile.Read(ref _readAt);

    public void OnRead() => Volatile.Write(ref _readAt, Stopwatch.GetTimestamp());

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
