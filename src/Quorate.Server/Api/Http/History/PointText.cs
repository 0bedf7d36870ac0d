using Quorate.Client;

namespace Quorate.Server.Api.Http;

/// <summary>Checks the text of a point in history, for the HTTP API and the command line.</summary>
internal static class PointText
{
    /// <summary>Whether the text is a time or date without an offset, which is parsed as UTC.</summary>
    public static bool LacksOffset(string text) =>
        HistoryPoint.TryParse($"{text.Trim()}Z", out _) || HistoryPoint.TryParse($"{text.Trim()}T00:00Z", out _);
}
