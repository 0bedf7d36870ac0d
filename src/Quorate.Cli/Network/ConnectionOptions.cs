using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Network;

/// <summary>The settings for a command's connection to the cluster.</summary>
internal sealed record ConnectionOptions
{
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);

    // The client library rejects a CallTimeout above LongestCall, and a SilenceMax below LeastSilence.
    private static readonly TimeSpan LongestCall = TimeSpan.FromDays(1);
    private static readonly TimeSpan LeastSilence = TimeSpan.FromSeconds(1);

    /// <summary>The endpoints, in the order in which they are tried.</summary>
    public required IReadOnlyList<string> Endpoints { get; init; }

    /// <summary>If set, endpoints without a scheme use TLS.</summary>
    public ClientTlsOptions? Tls { get; init; }

    public ClientCredentials? Credentials { get; init; }

    /// <summary>Whether the user's credentials were left out because one of the endpoints does not use TLS.</summary>
    public bool WithholdsCredentials { get; private init; }

    /// <summary>The id of the cluster that the endpoints must belong to; null for any, and zero for none.</summary>
    public UInt128? ClusterId { get; init; }

    /// <summary>The endpoints that did not respond when <see cref="ClusterId"/> was checked.</summary>
    public IReadOnlyList<string> Unchecked { get; init; } = [];

    /// <summary>The timeout of one request, across all endpoints.</summary>
    public TimeSpan Timeout { get; init; } = DefaultTimeout;

    /// <summary>The timeout for establishing one connection.</summary>
    public TimeSpan DialTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Whether a node without a leader should reject every request immediately.</summary>
    public bool NeedsLeader { get; init; } = true;

    /// <summary>How long to wait for a reachable node and a leader before the request fails.</summary>
    public TimeSpan Wait { get; init; }

    /// <summary>
    /// How long to retry during an election or while the node is busy. Errors that do not resolve by themselves, such
    /// as an unreachable node, are reported immediately.
    /// </summary>
    public TimeSpan ElectionWait { get; init; }

    /// <summary>Whether calls stay with the first endpoint that responds, instead of moving to the leader.</summary>
    public bool StaysWithEndpoint { get; init; }

    /// <summary>
    /// Whether to switch from a stalled node to another endpoint early, even if the timeout is long. It is set for
    /// commands that only read, or that must keep a lease or a watch alive.
    /// </summary>
    public bool FailsOverEarly { get; init; }

    /// <summary>
    /// Converts these options for the client library. The library tries each endpoint once, and
    /// <see cref="RetryLimit"/> decides on further retries.
    /// </summary>
    public QuorateClientOptions ToClientOptions()
    {
        var limit = Timeout + Wait < LongestCall ? Timeout + Wait : LongestCall;

        // Split the timeout, so that a hung node leaves time to try the others. A single endpoint gets all of it.
        var silence = limit / ((2 * Endpoints.Count) - 1);
        var options = new QuorateClientOptions
        {
            Endpoints = Endpoints,
            Tls = Tls,
            Credentials = Credentials,
            CallTimeout = limit,
            LeaderTimeout = TimeSpan.Zero,
            PreferLeader = !StaysWithEndpoint,
            NeedsLeader = NeedsLeader,
            ConnectTimeout = DialTimeout,
            SilenceMax = silence > LeastSilence ? silence : LeastSilence,
        };

        // Failing over can make the outcome of a pending write unknown. So if the user allows a long timeout, wait
        // longer for a stalled node before failing over.
        return FailsOverEarly || silence <= options.StallTimeout ? options : options with { StallTimeout = silence };
    }

    /// <summary>Parses a list of endpoints, or of a member's client URLs, for a client with these options.</summary>
    public bool TryParseEndpoints(string text, out IReadOnlyList<string> endpoints, out string error) =>
        EndpointList.TryParse(text, defaultsToTls: Tls is not null, out endpoints, out error);

    /// <summary>
    /// Copies these options for connecting to endpoints that the cluster has reported. If the user chose TLS but the
    /// cluster reported an additional plaintext endpoint, the copy omits the credentials.
    /// </summary>
    public ConnectionOptions ForReported(IReadOnlyList<string> endpoints) =>
        Credentials is not null && Endpoints.Any(IsTls)
        && endpoints.Except(Endpoints).Any(other => !IsTls(other) && SchemeOf(other) != "unix")
            ? this with { Endpoints = endpoints, Credentials = null, WithholdsCredentials = true }
            : this with { Endpoints = endpoints };

    /// <summary>Returns a copy without the <see cref="Unchecked"/> endpoints, unless there are no others.</summary>
    public ConnectionOptions WithoutUnchecked() =>
        Unchecked.Count > 0 && Endpoints.Except(Unchecked).ToArray() is [_, ..] others
            ? this with { Endpoints = others }
            : this;

    /// <summary>Returns a copy that does not wait for a node to become reachable or for an election to end.</summary>
    public ConnectionOptions WithoutWaiting() => this with { Wait = TimeSpan.Zero, ElectionWait = TimeSpan.Zero };

    /// <summary>How long to retry after an error; zero if the request may have taken effect.</summary>
    /// <param name="fault">The error.</param>
    /// <param name="asksThisNode">
    /// Whether the request concerns the node's own role, in which case <see cref="ElectionWait"/> does not apply.
    /// </param>
    public TimeSpan RetryLimit(QuorateException fault, bool asksThisNode = false)
    {
        var passes = !asksThisNode && (fault.IsBusy || fault.Code is "no_leader" or "not_leader");
        return !fault.IsTransient ? TimeSpan.Zero
            : passes && ElectionWait > Wait ? ElectionWait
            : Wait;
    }

    private static string? SchemeOf(string endpoint) => endpoint.Split("://") is [var scheme, _, ..] ? scheme : null;

    private bool IsTls(string endpoint) =>
        SchemeOf(endpoint) is { } scheme ? scheme is "https" or "unixs" : Tls is not null;
}
