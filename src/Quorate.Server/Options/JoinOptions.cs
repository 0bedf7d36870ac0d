using System.Net;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>Configures how a node joins an existing cluster.</summary>
public sealed record JoinOptions
{
    private const string LocalHost = "127.0.0.1";

    /// <summary>
    /// Gets the client URLs of the members to contact, in order. <c>host:port</c> means HTTP, and an address without a
    /// host refers to this machine. If empty, the node does not try to join.
    /// </summary>
    public IReadOnlyList<string> Targets { get; init; } = [];

    /// <summary>
    /// Gets this node's own peer addresses, which it offers to the cluster in order until one is reachable. An address
    /// without a host, such as <c>:12000</c>, uses the source address of the join request.
    /// </summary>
    public IReadOnlyList<string> Addresses { get; init; } = [];

    /// <summary>
    /// Gets a user with the root role, for a cluster that has authentication enabled. It is not needed if this node
    /// has a peer certificate and the targets use TLS.
    /// </summary>
    public NetworkCredential? Credentials { get; init; }

    /// <summary>Gets the delay after the first unsuccessful round of attempts. It doubles after each round.</summary>
    public TimeSpan PauseMin { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Gets the maximum delay after transient failures.</summary>
    public TimeSpan PauseMax { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Gets the delay after a rejection that requires operator action.</summary>
    public TimeSpan PauseWhenRefused { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Gets the timeout of one join request. The cluster connects to this node before it responds.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Gets how long to wait to become a member after a request was accepted, before retrying.</summary>
    public TimeSpan SettleTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Gets how long a restarted member waits for a leader before it sends its address to the targets.
    /// </summary>
    public TimeSpan LeaderTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Converts a target address to a URL.</summary>
    /// <returns>An error message, or <see langword="null"/> if the target is valid.</returns>
    public static string? ParseTarget(string text, out Uri url)
    {
        ArgumentNullException.ThrowIfNull(text);
        var isValid = NodeUrl.TryParse(UrlOf(text), out var target) && (target.IsUnix || target.Port != 0);

        // Not every Unix socket path can be written as a Uri, so a socket gets a placeholder host. Connections are made
        // from the original target string, not from this Uri.
        var authority = isValid && !target.IsUnix ? target.Authority : LocalHost;
        url = new Uri($"{target.Scheme}://{authority}/join");
        return isValid ? null : $"'{text}' is not HOST:PORT or :PORT";
    }

    /// <summary>Converts an address from <c>Targets</c> to a client URL.</summary>
    internal static string UrlOf(string target) => NodeUrl.FromAddress(target, LocalHost);

    internal IEnumerable<string> Faults() =>
        Targets.Select(target => ParseTarget(target, out _)).OfType<string>().Select(fault => $"join target {fault}");
}
