using Quorate.Cli.Platform;

namespace Quorate.Cli.Dev;

/// <summary>The command that starts this executable again. For display, use <see cref="ProgramName"/>.</summary>
internal sealed record SelfCommand(string File, IReadOnlyList<string> LeadingArguments)
{
    /// <summary>This process's executable, followed by the assembly if it runs under <c>dotnet</c>.</summary>
    public static SelfCommand OfThisProcess() => Of(Environment.ProcessPath ?? "quorate", AppContext.BaseDirectory);

    /// <summary>The command for a given executable and assembly directory.</summary>
    public static SelfCommand Of(string processFile, string folder) =>
        Path.GetFileNameWithoutExtension(processFile) == "dotnet"
            ? new SelfCommand(processFile, [Path.Combine(folder, "quorate.dll")])
            : new SelfCommand(processFile, []);
}
