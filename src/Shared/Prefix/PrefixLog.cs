using Microsoft.Extensions.Logging;

namespace Shared;

/// <summary>The client's log messages that an embedded node's registration logs too.</summary>
internal static partial class PrefixLog
{
    [LoggerMessage(4041, LogLevel.Warning,
        "The key prefix '{Prefix}', set by {Origin}, is not used by {User}. To apply it, set it where that client gets "
        + "its connection. Existing keys do not move.")]
    public static partial void PrefixUnused(this ILogger logger, string prefix, string origin, string user);
}
