using System.Text.RegularExpressions;

namespace Quorate.EndToEnd.Tests.Tours;

/// <summary>
/// Turns the <c>console</c> blocks of a guide into commands that check the output shown there. Each runs in a
/// pseudo-terminal, so it prints what a reader sees. docs/internals/testing.md describes the syntax.
/// </summary>
internal static partial class GuidePage
{
    /// <summary>The line that opens a block.</summary>
    public const string Opening = "```console";

    private const string Id = "[0-9a-f]{16}";

    private const string Functions = """
        export NO_COLOR=1 TERM=xterm SHELL=/bin/bash QUORATE_CALLED_AS=quorate
        declare -A ids typed

        # A command gets the real id of a lease in place of the page's.
        in_terminal() {
          local command=$1 id
          for id in "${!ids[@]}"; do command=${command//$id/${ids[$id]}}; done
          script -qefc "stty cols 110 rows 50; $command" /dev/null
        }

        # The text as a reader sees it, with single spaces. Progress is a line that is drawn again and then erased.
        visible() {
          LC_ALL=C sed -e 's/\r$//' -e 's/.*\r//' -e 's/\x1b\[[0-9;?]*[A-Za-z]//g' -e 's/\x1b[=>]//g' \
            -e 's/  */ /g' -e 's/^ //' -e 's/ $//'
        }

        # usage: run_shown COMMAND PATTERN FAILS [LEASE]
        run_shown() {
          local text fails=no
          text=$(in_terminal "$1" </dev/null | visible) || fails=yes
          [[ $text$nl =~ ^$2$ && $fails = "$3" ]] || { echo "failed: $fails; printed:$nl$text"; return 1; }
          [ $# -lt 4 ] || ids[$4]=$(grep -oE -m1 '[0-9a-f]{16}' <<<"$text")
        }

        start_in() {
          local file=$TOUR_WINDOWS/$1 fd
          mkfifo "$file.keys"
          in_terminal "$2" <"$file.keys" >"$file" 2>&1 &
          exec {fd}>"$file.keys"
          typed[$1]=$fd
        }

        type_in() { printf '%s\r' "$2" >&"${typed[$1]}"; }
        shows() { [[ $nl$(visible <"$TOUR_WINDOWS/$1")$nl =~ $nl$2 ]]; }
        await_in() { eventually shows "$@" || { cat "$TOUR_WINDOWS/$1"; return 1; }; }

        eventually() {
          local deadline=$((SECONDS + 60))
          until "$@"; do
            [ $SECONDS -lt $deadline ] || return 1
            sleep 0.2
          done
        }
        """;

    private const string StartCluster = """
        quorate dev --nodes 1 </dev/null &
        eventually curl -sf 127.0.0.1:2379/readyz
        """;

    /// <summary>Reads a guide. One that starts no node itself gets an empty cluster on the default port.</summary>
    public static TourPage Parse(IReadOnlyList<string> lines)
    {
        List<TourCommand> commands = [];
        for (var at = 0; at < lines.Count; at++)
        {
            if (Until().Match(lines[at]) is { Success: true } until)
            {
                commands.Add(new(at + 1, $"eventually eval {TourScript.Quoted(until.Groups[1].Value)}", null));
            }
            else if (lines[at].StartsWith(Opening, StringComparison.Ordinal))
            {
                var block = lines.Skip(at + 1).TakeWhile(line => line != "```").ToList();
                commands.AddRange(ReadBlock(lines[at], block, at + 2));
                at += block.Count;
            }
        }

        var setUp = commands.Any(command => StartsNode().IsMatch(command.Text)) ? "" : StartCluster;
        return new TourPage([new(0, $"{Functions}\n{setUp}", null), .. commands], Hosts: []);
    }

    private static IEnumerable<TourCommand> ReadBlock(string opening, List<string> block, int firstLine)
    {
        var terminal = Regex.Match(opening, @" in=(\w+)").Groups[1].Value;
        var varying = Regex.Match(opening, @" varies=(\S+)").Groups[1].Value
            .Split(',', StringSplitOptions.RemoveEmptyEntries);
        for (var at = 0; at < block.Count;)
        {
            var line = firstLine + at;
            var input = block.GetRange(at, InputLength(block, at));
            var output = block.Skip(at + input.Count).TakeWhile(next => !IsInput(next)).ToList();
            at += input.Count + output.Count;
            var (text, pattern) = (string.Join('\n', input), Pattern(output, varying));
            yield return new TourCommand(
                line, terminal == "" ? Run(text, output, pattern) : RunIn(terminal, text, output, pattern), null);
        }
    }

    private static bool IsInput(string line) => line is ['$' or '>', ' ', ..];

    private static int InputLength(List<string> block, int at)
    {
        if (!IsInput(block[at]))
        {
            return 0;
        }

        var isDocument = block[at].EndsWith("<<'EOF'", StringComparison.Ordinal);
        return block.FindIndex(at, line => isDocument ? line == "EOF" : !line.EndsWith('\\')) - at + 1;
    }

    private static string Run(string input, List<string> output, string pattern)
    {
        if (!input.StartsWith("$ ", StringComparison.Ordinal))
        {
            throw new FormatException($"expected a command after '$ ', but found '{input}'");
        }

        if (input.StartsWith("$ export ", StringComparison.Ordinal))
        {
            return input[2..];
        }

        var fails = output.Any(line => line.StartsWith("error: ", StringComparison.Ordinal)) ? "yes" : "no";
        var lease = Regex.Match(string.Join('\n', output), $"^lease ({Id}) granted").Groups[1].Value;
        return $"run_shown {TourScript.Quoted(input[2..])} {pattern} {fails} {lease}";
    }

    private static string RunIn(string terminal, string input, List<string> output, string pattern)
    {
        var action = input == ""
            ? "true"
            : $"{(input[0] == '$' ? "start_in" : "type_in")} {terminal} {TourScript.Quoted(input[2..])}";
        return output.Count == 0 ? action : $"{action} && await_in {terminal} {pattern}";
    }

    // An extended regular expression, quoted for bash.
    private static string Pattern(List<string> output, string[] varying)
    {
        var changing = string.Join('|', [
            @"\.\.\.", @"\d{4}-\d\d-\d\dT[\d:.]+Z", $@"\b(?:{Id})+\b",
            .. varying.Select(word => $@"(?<!\w){Regex.Escape(word)}(?!\w)")]);
        var lines = output.DefaultIfEmpty("").Select(line => line == TourCommand.Left
            ? "(.*\n)?"
            : string.Join("[^\n]+", Regex.Split(SingleSpaced(line), changing).Select(Literal)) + "\n");
        return TourScript.Quoted(string.Concat(lines));

        static string SingleSpaced(string line) => Regex.Replace(line.Trim(), " +", " ");

        static string Literal(string text) => Regex.Replace(text, @"[\\.\[(){|*+?^$]", @"\$0");
    }

    [GeneratedRegex("^<!-- until: (.*) -->$")]
    private static partial Regex Until();

    [GeneratedRegex(@"^start_in .*quorate (dev|serve)\b")]
    private static partial Regex StartsNode();
}
