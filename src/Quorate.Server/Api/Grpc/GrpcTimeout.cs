using System.Globalization;

namespace Quorate.Server.Api.Grpc;

/// <summary>Parses the <c>grpc-timeout</c> header.</summary>
internal static class GrpcTimeout
{
    // Roughly the longest delay that a timer supports. A call with a longer timeout gets no deadline.
    private static readonly TimeSpan TimeoutMax = TimeSpan.FromDays(24);

    /// <summary>The deadline of a call that starts now; null if it has none.</summary>
    public static DateTime? DeadlineOf(string? header) => Read(header) is { } limit ? DateTime.UtcNow + limit : null;

    /// <summary>Reads digits and a unit, as in 500m. Like Grpc.AspNetCore, it ignores malformed values.</summary>
    public static TimeSpan? Read(ReadOnlySpan<char> text)
    {
        if (text.IsEmpty || !uint.TryParse(text[..^1], NumberStyles.None, CultureInfo.InvariantCulture, out var count))
        {
            return null;
        }

        double? unit = text[^1] switch
        {
            'H' => 3600,
            'M' => 60,
            'S' => 1,
            'm' => 1e-3,
            'u' => 1e-6,
            'n' => 1e-9,
            _ => null,
        };
        return count * unit is { } seconds && seconds < TimeoutMax.TotalSeconds ? TimeSpan.FromSeconds(seconds) : null;
    }
}
