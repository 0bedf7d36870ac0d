using System.CommandLine;
using Quorate.Client;

namespace Quorate.Cli.Common;

/// <summary>An option whose value is a revision, a time or an age.</summary>
internal static class PointOption
{
    public static Option<HistoryPoint?> Create(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "POINT",
        CustomParser = result =>
        {
            try
            {
                return HistoryPoint.Parse(result.Tokens.Count > 0 ? result.Tokens[^1].Value : "");
            }
            catch (FormatException e)
            {
                result.AddError($"{name} {e.Message}");
                return null;
            }
        },
    };
}
