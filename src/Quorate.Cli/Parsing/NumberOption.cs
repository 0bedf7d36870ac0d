using System.CommandLine;
using System.Globalization;

namespace Quorate.Cli.Parsing;

/// <summary>An option whose value is a non-negative integer.</summary>
internal static class NumberOption
{
    public static Option<long> Create(
        string name, string description, long usual = 0, long most = long.MaxValue) => new(name)
        {
            Description = description,
            HelpName = "N",
            DefaultValueFactory = usual == 0 ? null : _ => usual,
            CustomParser = result =>
            {
                var text = result.Tokens.Count > 0 ? result.Tokens[^1].Value : "";
                if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
                {
                    result.AddError($"{name} '{text}' is not a whole number");
                }
                else if (number > most)
                {
                    result.AddError($"{name} must be at most {most}, but is {number}");
                }

                return number;
            },
        };
}
