using Quorate.Cli.Errors;
using Quorate.Cli.Serve.Settings;
using Quorate.Storage;

namespace Quorate.Cli.Serve;

/// <summary>Keeps a node from silently starting without the data that its operator expects it to serve.</summary>
internal static class DirectoryChecks
{
    public static bool IsInitialized(string path) => File.Exists(Path.Join(path, IdentityFile.Name));

    /// <summary>Whether Quorate or etcd has started on the directory, so bootstrap flags may be stale.</summary>
    public static bool HasMember(string path) => IsInitialized(path) || EtcdDirectory.IsAt(path);

    /// <summary>Returns the etcd data directory that must be converted before this node starts, if any.</summary>
    public static string? FindUnconverted(ServeSettings settings) =>
        settings.Node.InMemory ? null
        : EtcdDirectory.IsAt(settings.DataDirectory) ? settings.DataDirectory
        : settings is { HasDefaultDataDirectory: true, EtcdDataDirectory: { } path } && EtcdDirectory.IsAt(path)
            && !IsInitialized(settings.DataDirectory) ? path
        : null;

    /// <summary>Allows unrelated files in a new data directory, as etcd does, and warns about data nearby.</summary>
    /// <exception cref="CommandException">The directory is the parent of a data directory.</exception>
    public static ServeSettings Check(ServeSettings settings)
    {
        // In the flag style of another system, unknown files are probably that system's data.
        if (settings.Node.InMemory || settings.EtcdDataDirectory is not { } usual)
        {
            return settings;
        }

        var path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(settings.DataDirectory));
        var children = IsInitialized(path) || !Directory.Exists(path)
            ? []
            : Directory.GetDirectories(path, "*", new EnumerationOptions());
        if (Array.Find(children, IsInitialized) is { } child)
        {
            throw new CommandException(
                $"{path} is not a Quorate data directory, but {child} is: use that as --data-dir, or an empty one");
        }

        var parent = Path.GetDirectoryName(path) ?? path;
        settings.Node.AllowsOtherFiles = !IsInitialized(parent) && !EtcdDirectory.IsAt(parent);
        var warnings = children.Append(usual).Where(EtcdDirectory.IsAt).Select(other =>
            $"This node uses {path}, and does not serve the etcd data in {other}. To convert that data, see "
            + "docs/start/from-etcd.md.");
        return settings with { Warnings = [.. settings.Warnings, .. warnings] };
    }
}
