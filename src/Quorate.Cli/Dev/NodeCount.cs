using System.Globalization;
using Quorate.Cli.Errors;
using Quorate.Cli.Text;

namespace Quorate.Cli.Dev;

/// <summary>The size of the cluster. It is fixed at bootstrap, so the data directory remembers it.</summary>
internal static class NodeCount
{
    public const int Default = 3;
    public const int Max = 7;

    // The file that stores the node count. A cluster of the default size does not have it.
    private const string FileName = "nodes";

    /// <summary>Parses <c>--nodes</c>, and checks it against an existing directory.</summary>
    /// <exception cref="CommandException">The count is invalid, or differs from that of the directory.</exception>
    public static int Resolve(string? flag, string? directory)
    {
        int? asked = flag is null ? null : Parse(flag, "--nodes");
        var existing = directory is null ? null : Read(directory);
        return asked is null || existing is null || asked == existing
            ? asked ?? existing ?? Default
            : throw new CommandException(
                $"{directory} holds a cluster of {Plural.Of(existing.Value, "node")}; omit --nodes, or use another "
                + "--data-dir");
    }

    public static void Save(int count, string directory)
    {
        if (count != Default && Read(directory) is null)
        {
            File.WriteAllText(Path.Combine(directory, FileName), $"{count}\n");
        }
    }

    private static int? Read(string directory)
    {
        var file = Path.Combine(directory, FileName);
        return File.Exists(file) ? Parse(File.ReadAllText(file), $"{file}:")
            : Directory.Exists(Path.Combine(directory, "n1")) ? Default
            : null;
    }

    private static int Parse(string text, string source) =>
        int.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var count)
        && count is >= 1 and <= Max
            ? count
            : throw new CommandException($"{source} '{LogText.OneLine(text.Trim())}' is not a number from 1 to {Max}");
}
