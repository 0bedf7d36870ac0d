using System.Net;
using Microsoft.Extensions.Logging;

namespace Quorate.Server;

/// <summary>
/// Counts failed TLS handshakes, and logs them with a rate limit. The same error from the same host is logged once per
/// minute. Each <see cref="TlsFailure.Reason"/> also has its own limit of log lines per minute, so that a flood of one
/// kind of failure does not hide other kinds.
/// </summary>
internal sealed class HandshakeFailures(TlsRole role, ILogger logger, TimeProvider time)
{
    private const int LinesPerReason = 5;

    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _counts = [];
    private readonly List<(string Host, TlsFailure Failure)> _logged = [];
    private long _windowStart = time.GetTimestamp();
    private long _omitted;

    /// <summary>The number of failures for each reason that has occurred.</summary>
    public Dictionary<string, long> Counts
    {
        get
        {
            lock (_gate)
            {
                return new(_counts);
            }
        }
    }

    /// <summary>Records the failure of an incoming connection.</summary>
    public void Add(TlsFailure failure, EndPoint? remote)
    {
        if (remote is IPEndPoint address)
        {
            Add(failure, address.Address.ToString(), address.ToString());
        }
        else
        {
            Add(failure, "on a unix socket");
        }
    }

    /// <summary>Records the failure of a connection to a host.</summary>
    public void Add(TlsFailure failure, string host) => Add(failure, host, host);

    /// <summary>Once a minute has passed, resets the rate limit and logs how many failures were not logged.</summary>
    public void Flush()
    {
        long omitted;
        lock (_gate)
        {
            if (time.GetElapsedTime(_windowStart) < Window)
            {
                return;
            }

            (omitted, _omitted, _windowStart) = (_omitted, 0, time.GetTimestamp());
            _logged.Clear();
        }

        if (omitted > 0)
        {
            logger.HandshakeFailuresOmitted(omitted, role.Name);
        }
    }

    private void Add(TlsFailure failure, string host, string remote)
    {
        Flush();
        lock (_gate)
        {
            _counts[failure.Reason] = _counts.GetValueOrDefault(failure.Reason) + 1;
            if (_logged.Contains((host, failure))
                || _logged.Count(line => line.Failure.Reason == failure.Reason) >= LinesPerReason)
            {
                _omitted++;
                return;
            }

            _logged.Add((host, failure));
        }

        logger.HandshakeFailed(role.Name, remote, failure.Message);
    }
}
