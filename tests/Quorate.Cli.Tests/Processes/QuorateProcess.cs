namespace Quorate.Cli.Tests.Processes;

/// <summary>Starts <see cref="Build.UnderTest"/> with a command line that the test chooses.</summary>
internal sealed class QuorateProcess(string[] command, (string, string)[] environment, bool keepsInputOpen = false)
    : ChildProcess(command, environment, keepsInputOpen)
{
    /// <summary>The command that starts Quorate: the native executable, or <c>dotnet</c> and the assembly.</summary>
    public static string[] Command => Build.UnderTest.CommandLine();

    public static QuorateProcess Start(params string[] arguments) => StartWith([], arguments);

    public static QuorateProcess StartWith((string Variable, string Value)[] environment, params string[] arguments) =>
        new([.. Command, .. arguments], environment);

    /// <summary>Keeps standard input open, for <see cref="ChildProcess.Type"/>.</summary>
    public static QuorateProcess StartTyped(params string[] arguments) =>
        new([.. Command, .. arguments], [], keepsInputOpen: true);

    /// <summary>Runs under strace, which injects faults into system calls and prints them.</summary>
    public static QuorateProcess StartTraced(string[] straceOptions, params string[] arguments) =>
        new(["strace", "-f", "-qq", "--seccomp-bpf", "--signal=none", .. straceOptions, .. Command, .. arguments], []);

    /// <summary>Runs a shell script instead of the executable.</summary>
    public static QuorateProcess StartScript(
        string path, (string Variable, string Value)[] environment, params string[] arguments) =>
        new(["sh", path, .. arguments], environment);
}
