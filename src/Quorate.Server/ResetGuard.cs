using Microsoft.AspNetCore.Connections;

namespace Quorate.Server;

/// <summary>
/// Ends a connection of HTTP/2 whose client resets its streams as fast as it opens them (CVE-2023-44487). No limit on
/// open streams stops that, and the calls of all other clients would wait behind them for a thread.
/// </summary>
internal sealed class ResetGuard(ConnectionContext connection)
{
    /// <summary>How many more calls may be given up unserved than were served meanwhile.</summary>
    public const int ExcessMax = 5_000;

    private int _excess;

    /// <summary>Counts a call that is about to be served; false when its caller has already given it up.</summary>
    public bool Admits(CancellationToken callerGone)
    {
        if (!callerGone.IsCancellationRequested)
        {
            if (Volatile.Read(ref _excess) > 0)
            {
                Interlocked.Decrement(ref _excess);
            }

            return true;
        }

        if (Interlocked.Increment(ref _excess) == ExcessMax + 1)
        {
            connection.Abort(new ConnectionAbortedException($"the client has reset more than {ExcessMax} new streams"));
        }

        return false;
    }
}
