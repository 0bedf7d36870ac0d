using System.Text;

namespace Quorate.EndToEnd.Tests.Tours;

/// <summary>
/// Converts a documentation page to a bash script, which writes its position in the page to file descriptor 3.
/// </summary>
internal static class TourScript
{
    /// <summary>The marker reported after the last command.</summary>
    public const string Done = "done";

    private const string Head = """
        set -uo pipefail
        at() { printf '%s\n' "$1" >&3; }
        failed() { printf 'line %s: %s\n' "$1" "$2" >&2; exit 1; }

        """;

    public static string Of(TourPage page)
    {
        var script = new StringBuilder(TourWindows.Functions).Append(Head);
        foreach (var command in page.Commands)
        {
            script.Append($"\nat {command.Line}\n");
            if (command.Window is not null)
            {
                script.Append(TourWindows.Of(command));
            }
            else if (command.Answer is { } answer)
            {
                script.Append($"answer=$({command.Text}\n) || failed {command.Line} \"ended with $?: $answer\"\n");
                script.Append($"[ \"$answer\" = {Quoted(answer)} ] || failed {command.Line} \"printed '$answer'\"\n");
            }
            else
            {
                script.Append($"{command.Text}\n");
                script.Append($"status=$?\n[ \"$status\" = 0 ] || failed {command.Line} \"ended with $status\"\n");
            }
        }

        return script.Append($"\nat {Done}\n").ToString();
    }

    /// <summary>Quotes a word for bash.</summary>
    public static string Quoted(string text) => $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
