using System.Net;

namespace Quorate.Server;

/// <summary>Configures the peer listeners and the limits of peer connections.</summary>
public sealed class TcpPeerOptions
{
    /// <summary>
    /// Gets the URLs to bind, such as <c>http://host:port</c>.
    /// They may differ from the advertised URLs.
    /// </summary>
    public required IReadOnlyList<string> ListenUrls { get; init; }

    /// <summary>
    /// Gets the send buffer limit per connection, not counting one large entry. The default is 16 MiB.
    /// </summary>
    public int OutputBytesMax { get; init; } = 16 * 1024 * 1024;

    /// <summary>
    /// Gets the receive buffer limit per connection, which must fit the largest frame. The default is 66 MiB.
    /// </summary>
    public int InputBytesMax { get; init; } = 66 * 1024 * 1024;

    /// <summary>Gets the maximum number of inbound connections; further ones are closed. The default is 256.</summary>
    public int AcceptedMax { get; init; } = 256;

    /// <summary>
    /// Gets the connect timeout for each address. The default is 2 seconds. An attempt waits just as long for a DNS
    /// lookup; a slower lookup continues, and a later attempt uses its result.
    /// </summary>
    public TimeSpan DialTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Gets how long a closing connection waits for the peer to close. The default is 1 second.</summary>
    public TimeSpan LingerTime { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Gets the delay after an accept fails for lack of file descriptors. The default is 100 ms.</summary>
    public TimeSpan AcceptPause { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Gets the time provider for these timeouts.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Performs the handshakes of <c>https</c> and <c>unixs</c> URLs; null if there are none.</summary>
    internal PeerTls? Tls { get; init; }

    /// <summary>Looks up the addresses of a peer's name.</summary>
    internal Func<string, CancellationToken, Task<IPAddress[]>> Resolve { get; init; } = Dialer.LookUpAsync;

    /// <summary>Returns a message for each invalid option, or an empty list if all are valid.</summary>
    public IReadOnlyList<string> Validate()
    {
        var faults = new List<string>();
        foreach (var url in ListenUrls)
        {
            var fault = ListenUrl.Parse(url, out var parsed);
            Require(fault is null, $"listen peer URL {fault}");
            Require(!parsed.IsTls || Tls is not null, $"listen peer URL '{url}' requires ServerOptions.PeerTls");
        }

        Require(OutputBytesMax >= 1, "OutputBytesMax must be at least 1");
        Require(InputBytesMax >= InputBuffer.FirstBytes, $"InputBytesMax must be at least {InputBuffer.FirstBytes}");
        Require(AcceptedMax >= 1, "AcceptedMax must be at least 1");
        Require(DialTimeout > TimeSpan.Zero, "DialTimeout must be greater than 0");
        Require(LingerTime > TimeSpan.Zero, "LingerTime must be greater than 0");
        Require(AcceptPause > TimeSpan.Zero, "AcceptPause must be greater than 0");
        return faults;

        void Require(bool condition, string fault)
        {
            if (!condition)
            {
                faults.Add(fault);
            }
        }
    }
}
