namespace Quorate.Server;

/// <summary>Controls access over plain HTTP, including from browsers. These settings do not affect gRPC.</summary>
public sealed record WebAccess
{
    /// <summary>The wildcard that matches every origin or every host.</summary>
    public const string Any = "*";

    private static readonly ListDefault DefaultHosts = new(Any);

    /// <summary>
    /// Gets a value indicating whether the etcd API is also served as JSON (<c>--enable-grpc-gateway</c>).
    /// </summary>
    public bool HasGateway { get; init; } = true;

    /// <summary>
    /// Gets a value indicating whether the dashboard is served at <c>/ui</c> (<c>--enable-ui</c>). On a host
    /// application's own listeners, it also needs <c>MapQuorateDashboard</c>.
    /// </summary>
    public bool HasDashboard { get; init; } = true;

    /// <summary>
    /// Gets the origins allowed to make cross-origin requests, such as <c>https://ops.example.com</c> (<c>--cors</c>).
    /// Unlike in etcd, none is allowed by default.
    /// </summary>
    public IReadOnlyList<string> Origins { get; init; } = [];

    /// <summary>Gets the host names accepted in requests without TLS (<c>--host-whitelist</c>).</summary>
    public IReadOnlyList<string> Hosts
    {
        get => field ?? DefaultHosts.For(this);
        init => field = DefaultHosts.RemoveFrom(value, this);
    }
}
