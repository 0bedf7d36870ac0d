using Grpc.Core;

namespace Quorate.Server.Tests.OddRequests;

/// <summary>A target for generated edge-case requests: an RPC, or one method of an HTTP route.</summary>
/// <param name="Name">Its name in reports.</param>
/// <param name="Weight">How many requests it gets in a round.</param>
/// <param name="Draw">Makes a request.</param>
internal sealed record OddTarget(string Name, int Weight, Func<OddValues, OddCall> Draw);

/// <summary>One generated edge-case request.</summary>
/// <param name="Describe">Prints it for a report.</param>
/// <param name="SendAsync">Sends it to a node and waits for its end.</param>
internal sealed record OddCall(Func<string> Describe, Func<OddNode, Task<OddResult>> SendAsync)
{
    /// <summary>How long to keep a blocking call (a watch, lock or election) open.</summary>
    public static readonly TimeSpan OpenTime = TimeSpan.FromMilliseconds(40);
}

/// <summary>How a call ended.</summary>
/// <param name="Succeeded">Whether the node accepted it.</param>
/// <param name="Fault">Describes why the result indicates a bug; null if it is acceptable.</param>
internal readonly record struct OddResult(bool Succeeded, string? Fault = null)
{
    // The error messages for which UNKNOWN is the expected code: etcd uses that code, and its clients match the text.
    private static readonly string[] UnknownInEtcd =
    [
        "\"leader\" field must be provided", "election: not leader", "election: no leader", "mutex: session is expired",
        "etcdserver: re-configuration failed due to not enough started members", "etcdserver: too many requests",
        "etcdserver: request timed out, leader transfer took too long", "bcrypt: password length exceeds 72 bytes",
    ];

    public static OddResult Of(StatusCode code, string message) =>
        code == StatusCode.Internal || (code == StatusCode.Unknown && !UnknownInEtcd.Contains(message))
            ? new OddResult(Succeeded: false, $"{code}: {message}")
            : new OddResult(code == StatusCode.OK);
}
