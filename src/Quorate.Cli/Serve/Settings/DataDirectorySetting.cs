using Quorate.Cli.Parsing;
using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>Chooses the data directory. An existing one is always found again, even if its name is a mistake.</summary>
/// <param name="raw">The parsed settings, which collect the errors.</param>
/// <param name="draft">Collects the notes for the log.</param>
/// <param name="environment">The variables of the process.</param>
internal sealed class DataDirectorySetting(GivenSettings raw, SettingDraft draft, Func<string, string?> environment)
{
    private readonly EmbeddedNodeOptions _node = raw.Values.Node;

    public string Resolve()
    {
        var path = HomePath.Expand(_node.DataPath, environment);
        if (_node.InMemory)
        {
            return path;
        }

        var untrimmed = FindUntrimmedPath();
        if (untrimmed != path && Directory.Exists(untrimmed))
        {
            draft.Note(
                $"The data directory '{untrimmed}' has whitespace or quotes in its name. It is used because it "
                + "exists.");
            return untrimmed;
        }

        CheckShellPrefix(path);
        return path;
    }

    // The path as the user wrote it, before whitespace and quotes were removed.
    private string FindUntrimmedPath()
    {
        var name = raw.Find("name")?.Written ?? _node.MemberName;
        return HomePath.Expand(raw.Find("data-dir")?.Written ?? $"{name}.quorate", environment);
    }

    // A path that starts with something that only a shell expands is an error, unless it exists.
    private void CheckShellPrefix(string path)
    {
        if (raw.Find("data-dir") is not { } given || HomePath.ShellPrefix(path) is not { } prefix)
        {
            return;
        }

        var problem = $"{given.Source} '{path}' starts with '{prefix}', which is not expanded";
        if (Path.Exists(path))
        {
            draft.Note($"{problem} because {Path.GetFullPath(path)} exists. To move it, stop the node first.");
        }
        else
        {
            raw.Require(false, $"{problem}: give the full path");
        }
    }
}
