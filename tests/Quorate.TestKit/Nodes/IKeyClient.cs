namespace Quorate.TestKit;

/// <summary>
/// Puts and gets through one API at a given node. It distinguishes acknowledged, rejected and unknown outcomes.
/// </summary>
public interface IKeyClient : IAsyncDisposable
{
    /// <summary>
    /// Creates a caller's client. Callers alternate between HTTP and gRPC, so that checks cover both. With
    /// certificates, all use HTTP.
    /// </summary>
    static IKeyClient For(int caller, TimeSpan timeout, Certificates? certificates) =>
        caller % 2 == 0 && certificates is null
            ? new GrpcKeyClient(timeout)
            : new Client(timeout, certificates?.ClientOptions());

    Task<Outcome> PutAsync(string node, string key, string value);

    /// <summary>The value of a key, null if there is none. Throws when the node does not answer.</summary>
    Task<string?> GetAsync(string node, string key);
}
