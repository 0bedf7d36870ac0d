using System.Text.RegularExpressions;
using Quorate.Cli.Text;
using Shared;

namespace Quorate.Cli.Learn;

/// <summary>The commands of a scenario file, and the lesson in its comments. The file is untrusted.</summary>
internal sealed partial record ScenarioFile((int Line, string Text)[] Commands, Lesson Lesson, string[] Lines)
{
    /// <summary>The size limit. It leaves space for the recorded output of a long run. server.js has it too.</summary>
    public const int BytesMax = 4 * 1024 * 1024;

    private const int CommandsMax = 2000;
    private const int ColumnsMax = 1000;
    private const int LessonLinesMax = 500;

    /// <summary>Reads and decodes a file.</summary>
    /// <exception cref="ScenarioException">It is too large.</exception>
    public static async Task<string> ReadAsync(Stream stream, CancellationToken cancellation)
    {
        using var bytes = new MemoryStream();
        var chunk = new byte[16 * 1024];
        while (await stream.ReadAsync(chunk, cancellation) is > 0 and var count)
        {
            bytes.Write(chunk, 0, count);
            if (bytes.Length > BytesMax)
            {
                throw new ScenarioException($"a scenario can be at most {BytesMax / 1024 / 1024} MiB");
            }
        }

        using var reader = TextEncoding.Open(bytes);
        return (await reader.ReadToEndAsync(cancellation)).TrimStart(TextEncoding.ByteOrderMark);
    }

    /// <exception cref="ScenarioException">The file has no commands, too many, or an incomplete lesson.</exception>
    public static ScenarioFile Parse(string text)
    {
        var commands = new List<(int Line, string Text)>();
        var (fields, kept) = (new List<Field>(), new List<string>());
        var (lastFieldLine, lessonLines) = (-1, 0);

        // The lab names the version in each run that it saves, so recorded output without one is from version 1.
        var version = GoldenFile.Read(text).Any(line => line.Text == GoldenFile.Separator) ? 1 : Scenario.LatestVersion;
        foreach (var (number, written) in GoldenFile.Read(text))
        {
            var line = ClusterWithoutVersion().Replace(written, $"$0 version={version}");
            if (line.Length > ColumnsMax)
            {
                throw new ScenarioException($"line {number} is longer than {ColumnsMax} characters");
            }

            if (GoldenFile.IsCommand(line))
            {
                commands.Add((number, line));
            }
            else if (FieldStart().Match(line) is { Success: true } start)
            {
                fields.Add(new(start.Groups[1].Value, line[start.Length..].Trim(), number, commands.Count));
                (lastFieldLine, lessonLines) = (number, lessonLines + 1);
            }
            else if (number == lastFieldLine + 1 && line.StartsWith("#  ", StringComparison.Ordinal))
            {
                fields[^1] = fields[^1] with { Text = $"{fields[^1].Text} {line[1..].Trim()}" };
                (lastFieldLine, lessonLines) = (number, lessonLines + 1);
            }

            kept.AddRange(GoldenFile.IsCommand(line) || lastFieldLine == number ? [line] : []);
            if (commands.Count > CommandsMax || lessonLines > LessonLinesMax)
            {
                throw new ScenarioException(
                    $"line {number}: a scenario can have at most {CommandsMax} commands and {LessonLinesMax} lines "
                    + "of lesson text");
            }
        }

        return commands.Count > 0
            ? new(
                [.. commands], new(TextOf(fields, "title"), [.. StepsOf(fields)], TextOf(fields, "summary")), [.. kept])
            : throw new ScenarioException("the scenario has no commands; it must start with 'cluster'");
    }

    /// <summary>The lesson and the commands with their output, as a golden test.</summary>
    public string ToGolden() => GoldenFile.Run(
        $"{string.Join('\n', Lines)}\n{GoldenFile.Separator}\n\n"
        + $"# More commands can follow here. End them with a line {GoldenFile.Separator}.\n",
        new Scenario().Execute);

    private static IEnumerable<LessonStep> StepsOf(List<Field> fields)
    {
        var step = new List<Field>();
        foreach (var field in fields.Where(field => field.Name is not ("title" or "summary")))
        {
            step.Add(field);
            if (field.Name != "explanation")
            {
                continue;
            }

            var choices = step.FindAll(one => one.Name is "right" or "wrong");
            if (step.FindAll(one => one.Name == "question") is not [{ Commands: > 0 } question]
                || question.Commands == field.Commands || choices.Count(one => one.Name == "right") != 1)
            {
                throw Incomplete(step[0]);
            }

            yield return new LessonStep(
                TextOf(step, "situation"), question.Text, [.. choices.Select(one => one.Text)],
                choices.FindIndex(one => one.Name == "right"), field.Text, question.Commands, field.Commands);
            step.Clear();
        }

        if (step.Count > 0)
        {
            throw Incomplete(step[0]);
        }

        static ScenarioException Incomplete(Field first) => new(
            $"line {first.Line}: a step of a lesson comes after 'cluster', and needs one '# question:', one "
            + "'# right:', commands and an '# explanation:'");
    }

    private static string TextOf(List<Field> fields, string name) =>
        string.Join(' ', fields.Where(field => field.Name == name).Select(field => field.Text));

    [GeneratedRegex(@"^#\s*(title|situation|question|right|wrong|explanation|summary):")]
    private static partial Regex FieldStart();

    [GeneratedRegex(@"^-*\s*cluster(?![^\s#])(?![^#]*\sversion\b)")]
    private static partial Regex ClusterWithoutVersion();

    private sealed record Field(string Name, string Text, int Line, int Commands);
}
