namespace Quorate.Server;

/// <summary>The sender of a request. Only the <see cref="Authenticator"/> creates one.</summary>
/// <param name="Credentials">What the request claimed, and where it came from.</param>
internal sealed record Caller(Credentials Credentials)
{
    /// <summary>
    /// The usage statistics of the request. They are stored here because each request has its own caller object, which
    /// passes through all layers.
    /// </summary>
    public RequestUsage Usage;

    /// <summary>The node itself, for writes that it makes on its own behalf. It may do everything.</summary>
    public static Caller Node { get; } = new(new Credentials(Address: null));

    /// <summary>The authenticated user; null if the caller is anonymous or has an <see cref="Error"/>.</summary>
    public string? User { get; init; }

    /// <summary>
    /// The auth revision at which the user's token or password was checked. For a client certificate, it is
    /// <c>ulong.MaxValue</c>: a certificate only supplies a user name, so auth changes never make it outdated.
    /// </summary>
    public ulong AuthRevision { get; init; }

    /// <summary>
    /// Why the credentials were rejected, if they were. A request fails with this error when it needs a permission.
    /// </summary>
    public Failure? Error { get; init; }

    /// <summary>Describes the caller, for example <c>a request from 10.0.0.9</c>.</summary>
    public override string ToString() =>
        Credentials.Address is null ? "the host application" : $"a request from {Credentials}";
}
