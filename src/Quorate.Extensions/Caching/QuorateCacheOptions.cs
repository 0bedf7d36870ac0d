namespace Quorate.Extensions;

/// <summary>Options for the distributed cache.</summary>
public sealed class QuorateCacheOptions
{
    /// <summary>Gets or sets the prefix of all cache keys. Applications with the same prefix share entries.</summary>
    /// <value>The default is <c>cache/</c>.</value>
    public string Prefix { get; set; } = "cache/";

    /// <summary>Gets or sets the service key of the client to use, or null for the default client.</summary>
    public object? ClientKey { get; set; }
}
