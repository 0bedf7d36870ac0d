using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Quorate.Client;

namespace Shared;

/// <summary>A key prefix that an application has set, and where it has set it.</summary>
internal sealed record PrefixSetting(Bytes Prefix, string Origin)
{
    /// <summary>The setting of an embedded node's client.</summary>
    public const string EmbeddedPath = "Quorate:Client:Prefix";

    // Each of these applies to only some ways of creating a client.
    private static readonly string[] Paths = ["Aspire:Quorate:Prefix", "Quorate:Prefix", EmbeddedPath];

    /// <summary>Finds a prefix in one of the standard settings, which a client without a prefix has not read.</summary>
    public static PrefixSetting? FindIn(IConfiguration? configuration) => (
        from path in Paths
        let value = configuration?[path]
        where !string.IsNullOrEmpty(value)
        select new PrefixSetting(value, path)).FirstOrDefault();

    /// <summary>Warns that a client does not use this prefix.</summary>
    /// <param name="logger">The logger.</param>
    /// <param name="user">Describes the client.</param>
    public void WarnUnused(ILogger logger, string user) => logger.PrefixUnused(Prefix.ToString(), Origin, user);
}
