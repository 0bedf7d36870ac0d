using Quorate.Cli.Errors;
using Quorate.Server;

namespace Quorate.Cli.Parsing;

/// <summary>
/// Expands a leading <c>~</c> where no shell has: in config files, variables, and flags such as <c>--data-dir=~/d</c>.
/// </summary>
internal static class HomePath
{
    /// <summary>The home directory; null if the user has none.</summary>
    public static string? Home(Func<string, string?> environment) =>
        (environment("HOME") ?? environment("USERPROFILE")) is { Length: > 0 } home ? home : null;

    /// <summary>The first segment of a path if a shell would expand it: <c>~</c>, <c>~bob</c>, <c>$HOME</c>.</summary>
    public static string? ShellPrefix(string path) =>
        path is ['~' or '$', ..] ? path.Split('/', Path.DirectorySeparatorChar)[0] : null;

    /// <summary>
    /// Replaces a leading <c>~</c> with the home directory. A path that exists with a literal <c>~</c> is left alone,
    /// because earlier versions did not expand it and may have stored data there.
    /// </summary>
    public static string Expand(string path, Func<string, string?> environment) =>
        ShellPrefix(path) == "~" && !Path.Exists(path) && Home(environment) is { } home
            ? Path.Join(home, path.AsSpan(1).TrimStart(['/', Path.DirectorySeparatorChar]))
            : path;

    /// <summary>
    /// Expands <c>~</c> in a path that may be created. It rejects a new path that starts with <c>~bob</c> or
    /// <c>$HOME</c>, which would create a directory with that literal name.
    /// </summary>
    /// <exception cref="CommandException">The path does not exist and is a URL or other shell syntax.</exception>
    public static string ExpandNew(string flag, string path, Func<string, string?> environment)
    {
        if (BackupUrl.IsUrl(path) && !Path.Exists(path))
        {
            throw CommandException.Usage($"{flag} must be a local path, not a URL");
        }

        var expanded = Expand(path, environment);
        return ShellPrefix(expanded) is { } prefix && !Path.Exists(expanded)
            ? throw CommandException.Usage(
                $"{flag} '{path}' starts with '{prefix}', which is not expanded: give the full path")
            : expanded;
    }
}
