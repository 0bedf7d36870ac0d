using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Ctl;

/// <summary>Runs a user's command as a child process that shares our output.</summary>
internal static class ChildCommand
{
    /// <summary>
    /// Runs the command and returns its exit code. On cancellation, signals it and waits for its exit.
    /// </summary>
    /// <param name="words">The program and its arguments.</param>
    /// <param name="variables">Added to its environment, which is ours without secrets.</param>
    /// <param name="hasInput">Whether it inherits our standard input. Otherwise its input is empty.</param>
    /// <param name="stop">Asks the command to stop.</param>
    /// <exception cref="CommandException">It cannot be started.</exception>
    public static async Task<int> RunAsync(
        IReadOnlyList<string> words,
        IEnumerable<(string Name, string Value)> variables,
        bool hasInput,
        CancellationToken stop)
    {
        var start = new ProcessStartInfo(words[0], words.Skip(1)) { RedirectStandardInput = !hasInput };
        ClientVariables.RemoveSecrets(start.Environment);
        foreach (var (name, value) in variables)
        {
            start.Environment[name] = value;
        }

        using var process = Start(start);
        if (!hasInput)
        {
            process.StandardInput.Close();
        }

        await using var stopping = stop.Register(() => RequestStop(process));
        await process.WaitForExitAsync(CancellationToken.None);
        return process.ExitCode;
    }

    private static Process Start(ProcessStartInfo start)
    {
        try
        {
            return Process.Start(start)!;
        }
        catch (Exception e) when (e is Win32Exception or InvalidOperationException)
        {
            throw new CommandException($"cannot run '{start.FileName}': {e.Message}");
        }
    }

    // The child may have exited already, for example because Ctrl-C reached it too.
    private static void RequestStop(Process process)
    {
        if (process.HasExited)
        {
            return;
        }

        if (OperatingSystem.IsWindows())
        {
            process.Kill(entireProcessTree: true);
        }
        else
        {
            // Signal the descendants too. If the child is a shell, it does not forward the signal to them.
            foreach (var pid in FindFamily(process.Id))
            {
                Posix.Signal(pid, Posix.Sigterm);
            }
        }
    }

    // Returns the process and its descendants, parents first. Descendants are found only on Linux.
    private static List<int> FindFamily(int pid)
    {
        var children = (OperatingSystem.IsLinux() ? Directory.GetDirectories("/proc") : [])
            .Select(static folder => int.TryParse(Path.GetFileName(folder), out var other) ? other : 0)
            .Where(static other => other > 0)
            .ToLookup(FindParent);
        List<int> family = [pid];
        for (var i = 0; i < family.Count; i++)
        {
            family.AddRange(children[family[i]]);
        }

        return family;
    }

    private static int? FindParent(int pid)
    {
        try
        {
            // The format is "pid (name) state ppid", and the name may contain any character.
            var stat = File.ReadAllText($"/proc/{pid}/stat");
            return stat[(stat.LastIndexOf(')') + 1)..].Split(' ') is [_, _, var parent, ..]
                ? int.Parse(parent, CultureInfo.InvariantCulture)
                : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
