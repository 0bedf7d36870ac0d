using Quorate.Cli.Text;

namespace Quorate.Cli.Platform;

/// <summary>
/// The name by which the user invokes this program, such as <c>quorate</c> or <c>./quorate</c>, so that printed
/// commands can be pasted. It is never a build output path.
/// </summary>
internal static class ProgramName
{
    /// <summary>The default name.</summary>
    public const string Usual = "quorate";

    /// <summary>The environment variable in which the launcher scripts pass their own name.</summary>
    public const string Variable = "QUORATE_CALLED_AS";

    private const string Solution = "Quorate.slnx";
    private static readonly string[] BuildFolders = ["/bin/Debug/", "/bin/Release/"];

    /// <summary>Whether the executable was started through a link or a copy named <c>etcd</c>.</summary>
    public static bool IsEtcd => IsNamedEtcd(TypedFile());

    /// <summary>The name by which this process was invoked, unless that is <c>etcd</c>, which only serves.</summary>
    public static string OfThisProcess() =>
        Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } reported
            ? ShellLine.Quoted(reported)
            : new[] { TypedFile(), Environment.ProcessPath }.FirstOrDefault(file => !IsNamedEtcd(file)) is { } file
                ? Of(file, AppContext.BaseDirectory, Environment.CurrentDirectory)
                : Usual;

    /// <summary>Derives the name if no launcher script started the program.</summary>
    /// <param name="file">The executable, as the user typed it.</param>
    /// <param name="folder">The directory of its assemblies.</param>
    /// <param name="workingDirectory">The user's working directory.</param>
    public static string Of(string file, string folder, string workingDirectory)
    {
        var isHosted = Path.GetFileNameWithoutExtension(file) == "dotnet";
        var started = isHosted ? Path.Combine(folder, "quorate.dll") : file;
        if (BuildFolders.Any(started.Replace('\\', '/').Contains))
        {
            return FindLauncher(folder, workingDirectory) ?? Usual;
        }

        return isHosted ? $"{ShellLine.Quoted(file)} {ShellLine.Quoted(started)}" : ShellLine.Quoted(file);
    }

    private static bool IsNamedEtcd(string? file) => Path.GetFileName(file) is "etcd" or "etcd.exe";

    // In a clone of the repository, finds the script that builds and starts the program.
    private static string? FindLauncher(string folder, string workingDirectory)
    {
        var script = OperatingSystem.IsWindows() ? "quorate.cmd" : "quorate";
        for (var at = new DirectoryInfo(folder); at is not null; at = at.Parent)
        {
            var path = Path.Combine(at.FullName, script);
            if (File.Exists(path) && File.Exists(Path.Combine(at.FullName, Solution)))
            {
                var near = Path.GetRelativePath(workingDirectory, path);
                return ShellLine.Quoted(near == script ? Path.Combine(".", script)
                    : near.Length < path.Length ? near
                    : path);
            }
        }

        return null;
    }

    // Returns argv[0] as it was typed, which is available only on Linux.
    private static string TypedFile()
    {
        const string line = "/proc/self/cmdline";
        var typed = OperatingSystem.IsLinux() && File.Exists(line) ? File.ReadAllText(line).Split('\0')[0] : "";
        return typed.Length > 0 ? typed : Environment.ProcessPath ?? Usual;
    }
}
