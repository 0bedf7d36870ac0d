using System.Globalization;

namespace Quorate.Checks;

/// <summary>An injected bug: a text replacement, and the seeds or test class that must catch it.</summary>
internal sealed record Mutant(string Name, string Sentence, string File, string Workload, int Seeds, string Tests,
    string Text, string Replacement)
{
    public static Mutant Read(string path)
    {
        var lines = System.IO.File.ReadAllLines(path).ToList();
        var text = lines.IndexOf("--- text");
        var replacement = lines.IndexOf("--- replacement");
        var end = lines.LastIndexOf("---");
        if (text < 0 || replacement < text || end < replacement || !lines[0].StartsWith("# ", StringComparison.Ordinal)
            || Value(lines, "seeds").Length + Value(lines, "tests").Length == 0)
        {
            throw new InvalidDataException(
                $"{path} is no mutant: a sentence, file, seeds or tests, text and replacement are needed.");
        }

        return new Mutant(
            Path.GetFileNameWithoutExtension(path),
            lines[0][2..],
            Value(lines, "file"),
            Value(lines, "workload"),
            int.TryParse(Value(lines, "seeds"), CultureInfo.InvariantCulture, out var seeds) ? seeds : 0,
            Value(lines, "tests"),
            string.Join('\n', lines[(text + 1)..replacement]),
            string.Join('\n', lines[(replacement + 1)..end]));
    }

    private static string Value(List<string> lines, string key)
    {
        var line = lines.Find(line => line.StartsWith($"{key}: ", StringComparison.Ordinal));
        return line?[(key.Length + 2)..] ?? "";
    }
}
