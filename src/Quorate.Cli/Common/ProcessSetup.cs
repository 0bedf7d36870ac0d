using System.Text.Unicode;

namespace Quorate.Cli.Common;

/// <summary>Corrects what the runtime does with inherited signals and with arguments that are not UTF-8.</summary>
internal static class ProcessSetup
{
    // Commands that run until they are stopped. The flags in the list start the shell without the word "shell".
    private static readonly string[] LongRunning =
    [
        "serve", "dev", "shell", "watch", "lock", "elect", "keep-alive", "make-mirror", "check", "--raft-dir",
        "--raft", "--kv-mode", "top",
    ];

    /// <summary>
    /// A script starts <c>quorate serve &amp;</c> with SIGINT ignored, and .NET then installs no handler for it. Call
    /// this before the console is first used, which is when the runtime checks whether the signal is ignored.
    /// </summary>
    public static void EnableSigint(string[] args)
    {
        if (!OperatingSystem.IsWindows() && args.Any(word => LongRunning.Contains(word.Split('=')[0])))
        {
            Posix.StopIgnoring(Posix.Sigint);
        }
    }

    /// <summary>The first argument in which the runtime has replaced invalid bytes with U+FFFD; null if none.</summary>
    public static string? FindInvalidArgument(string[] args)
    {
        const string rawArguments = "/proc/self/cmdline";
        return Array.Find(args, word => word.Contains('\uFFFD')) is { } suspect
            && File.Exists(rawArguments) && !Utf8.IsValid(File.ReadAllBytes(rawArguments))
                ? suspect
                : null;
    }
}
