namespace Quorate.Server;

/// <summary>What can be reached by plain HTTP, and so from a browser. None of it concerns gRPC.</summary>
public sealed record WebAccess
{
    /// <summary>Stands in a list for every origin, or every host.</summary>
    public const string Any = "*";

    /// <summary>Whether etcd's API is served as JSON too: <c>--enable-grpc-gateway</c>.</summary>
    public bool HasGateway { get; init; } = true;

    /// <summary>
    /// The origins whose pages may read answers, as in <c>https://ops.example.com</c>: <c>--cors</c>. Unlike in etcd
    /// there is none by default.
    /// </summary>
    public IReadOnlyList<string> Origins { get; init; } = [];

    /// <summary>The names under which requests without TLS may address this node: <c>--host-whitelist</c>.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [Any];
}
